using System.Globalization;
using Baton.Core.Api;
using Baton.Node.Cluster;
using Baton.Node.Metadata;
using Baton.Node.Settings;
using Baton.Storage.Replicas;
using Baton.Storage.Wal;
using Microsoft.Extensions.Options;

namespace Baton.Node.Rehearsal;

/// <summary>
/// Does once, before the node joins, what it will have to do in a hurry: leads a channel, follows it, answers its clients, and takes it
/// over at the next term while they wait. The first time a process does any of this, the runtime compiles it, which takes longer than a
/// failover may; and a node that has only just started is as likely to be the next leader as any.
/// <para>
/// It happens in a <see cref="RehearsalNode"/>. Its logs are named by a sign that no channel's name can have, and by the node: what a node
/// that died in the middle left is deleted by its next start. Nothing else is changed, and a rehearsal that fails only leaves the node
/// cold.
/// </para>
/// </summary>
internal sealed partial class OpeningRehearsal(
    IServiceProvider services,
    WalStore store,
    ICluster cluster,
    IOptions<NodeSettings> node,
    IOptions<ReplicaLogOptions> replicas,
    TimeProvider time,
    ILogger<OpeningRehearsal> log)
{
    /// <summary>How long it may take: storage that is away must not keep the node from joining.</summary>
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(10);

    private const int Terms = 3;
    private const int Rounds = 8;
    private const int Producers = 14;

    // The lowest that may be set. It is reached within each term, so that the next one begins with a snapshot and has records behind it.
    private const int SnapshotEveryRecords = 100;

    /// <summary>Rehearses, unless <c>Node:RehearseOpening</c> says no. Fails never.</summary>
    /// <param name="ct">The node stops.</param>
    public async Task RunAsync(CancellationToken ct)
    {
        if (!node.Value.RehearseOpening)
        {
            return;
        }

        var started = time.GetTimestamp();
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(ct);
        limit.CancelAfter(Limit);
        try
        {
            await store.PrepareAsync(limit.Token);

            // Of a cluster that has no state yet there is nothing to read.
            await ((Task)Task.WhenAll(cluster.RouteAsync(limit.Token), cluster.TopologyAsync(limit.Token)))
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await Task.WhenAll(Task.Run(RunRules, limit.Token), RunNodeAsync(limit.Token)).WaitAsync(limit.Token);

            // All that is garbage now. The runtime would collect it when the node gets busy, which is when it takes over.
            GC.Collect();
            LogRehearsed(log, (long)time.GetElapsedTime(started).TotalMilliseconds);
        }
        catch (Exception e) when (!ct.IsCancellationRequested)
        {
            // What is wrong will be met again where it matters; this costs the first opening its time and nothing else.
            LogFailed(log, e.Message);
        }
    }

    private static void RunRules()
    {
        ReplayRehearsal.Run();
        CatalogueRehearsal.Run();

        // What a stream says that ended with its leader: the runtime looks its reason's name up.
        _ = new HttpIOException(HttpRequestError.ResponseEnded).Message;
    }

    private async Task RunNodeAsync(CancellationToken ct)
    {
        var folder = Path.Combine(replicas.Value.Folder, WalStore.RehearsalName(node.Value.Id));
        await ClearAsync(folder, ct);
        try
        {
            var settings = new Dictionary<string, string?>(StringComparer.Ordinal)
            {
                [$"{ReplicaLogOptions.Section}:{nameof(ReplicaLogOptions.Folder)}"] = folder,
                [$"{NodeSettings.Section}:{nameof(NodeSettings.SnapshotEveryRecords)}"] =
                    SnapshotEveryRecords.ToString(CultureInfo.InvariantCulture),

                // Its clients wait as long as it takes.
                [$"{NodeSettings.Section}:{nameof(NodeSettings.OpenWaitMs)}"] =
                    Limit.TotalMilliseconds.ToString(CultureInfo.InvariantCulture),
            };
            await using var rehearsal = await RehearsalNode.StartAsync(services, settings, ct);
            await rehearsal.AskInVainAsync(ct);
            for (var term = 1; term <= Terms; term++)
            {
                await LeadAsync(rehearsal, term, ct);
            }
        }
        finally
        {
            // Also when the time was up: nobody waits for it then.
            using var limit = new CancellationTokenSource(Limit);
            await ClearAsync(folder, limit.Token);
        }
    }

    // As in a failover: the log is read and clients are waiting when the order to lead comes.
    private static async Task LeadAsync(RehearsalNode rehearsal, int term, CancellationToken ct)
    {
        var first = (term - 1L) * (Rounds + 1);
        await rehearsal.LoseLeaderAsync(term, ct);
        var waiting = Task.WhenAll(Enumerable.Range(0, Producers).Select(p => rehearsal.AppendAsync(term, p, first, ct)));
        await rehearsal.OpenAsync(term, ct);
        await waiting;
        await rehearsal.FollowAsync(term, ct);

        // The next leader finds it open, in the snapshot too. Until then it hides all that comes from those who read what is committed.
        await rehearsal.BeginAsync(term, ct);
        var next = await rehearsal.ReadAsync(1, Isolation.Committed, ct);
        for (var round = 1; round <= Rounds; round++)
        {
            var reading = rehearsal.ReadAsync(next, Isolation.All, ct);
            await Task.WhenAll(Enumerable.Range(0, Producers).Select(p => rehearsal.AppendAsync(term, p, first + round, ct)));
            await rehearsal.TransactAsync(term, commit: round % 2 == 0, ct);
            next = await reading;
        }
    }

    private async Task ClearAsync(string folder, CancellationToken ct)
    {
        await store.DeleteRehearsalAsync(node.Value.Id, ct);
        if (Directory.Exists(folder))
        {
            Directory.Delete(folder, recursive: true);
        }
    }

    [LoggerMessage(Level = LogLevel.Information, Message = "Warm-up finished in {ElapsedMs} ms")]
    private static partial void LogRehearsed(ILogger log, long elapsedMs);

    [LoggerMessage(Level = LogLevel.Warning,
        Message = "Warm-up failed, so opening the first channel will take longer: {Reason}")]
    private static partial void LogFailed(ILogger log, string reason);
}
