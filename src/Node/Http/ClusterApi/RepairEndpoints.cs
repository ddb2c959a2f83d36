using Baton.Core.Cluster;
using Baton.Core.Http.Routes;
using Baton.Core.Log.Wal;
using Baton.Core.Metadata;
using Baton.Core.Promotion;
using Baton.Core.Repair;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Json;
using Baton.Core.Runtime.Text;
using Baton.Edge.Hosting;
using Baton.Edge.Status;
using Baton.Node.Cluster;
using Baton.Node.Coordination;
using Baton.Node.Http.Requests;
using Baton.Node.Log.Channels;
using Baton.Node.Recovery;
using Baton.Node.Repair;
using Baton.Storage.Wal;

namespace Baton.Node.Http.ClusterApi;

/// <summary>The route that runs a repair, and those from which a repair gets its records.</summary>
internal static class RepairEndpoints
{
    private const int PageBytes = 2 * 1024 * 1024;

    public static void AddRepair(this IServiceCollection services) => services
        .AddSingleton<IProblemSource, ChannelProblems>()
        .AddSingleton<ScannedDamage>()
        .AddSingleton<MemoryRescue>()
        .AddSingleton<OpeningHolds>()
        .AddSingleton<RecordSources>()
        .AddSingleton<LostChanges>()
        .AddSingleton<MetadataRepair>()
        .AddSingleton<LogRepair>()
        .AddSingleton<Func<TransactionRepair>>(provider => () => ActivatorUtilities.CreateInstance<TransactionRepair>(provider))
        .AddSingleton<RepairJobs>();

    public static void MapRepair(this IEndpointRouteBuilder routes)
    {
        routes.For(ReplicaRoutes.Repair).Map("", RepairAsync);
        routes.For(ReplicaRoutes.MetadataMemory).Map("", FromMemoryAsync);
        routes.For(ReplicaRoutes.ReplicaRecords).Map("", FromReplicaAsync);
        routes.For(MirrorRoutes.MirrorRecords).Map("", FromMirrorAsync);
        routes.For(PeerRoutes.ReadReplicated).Map("", FromReplicatedAsync);
        routes.For(MirrorRoutes.MirrorMetadataCopy).Map("", FromSecondaryAsync);
    }

    private static async Task<IResult> RepairAsync(HttpRequest http, RepairJobs jobs)
    {
        var request = await JsonBody.ReadAsync<RepairRequest>(http);
        if (!Names.IsValidId(request.Id) || request.Scan?.Count > PartitionInitializer.MaxChannels + 1)
        {
            throw ApiError.InvalidArgument("id must match [a-z0-9][a-z0-9._-]{0,62}, and scan must name channels").ToException();
        }

        foreach (var channel in (request.Scan ?? []).Concat(request.Apply ?? []))
        {
            ChannelNames.CheckAny(channel ?? "");
        }

        return Results.Json(jobs.Serve(request), BatonJson.Options);
    }

    private static async Task<IResult> FromMemoryAsync(HttpRequest http, MetadataCopy copy)
    {
        var request = await JsonBody.ReadAsync<MetadataMemoryRequest>(http);
        var memory = copy.Fork() is var (state, machine) && state.LastLsn > request.AfterLsn
            ? new MetadataMemory(MetadataSnapshot.Encode(state), machine.LastTimeTick)
            : new MetadataMemory(ReadOnlyMemory<byte>.Empty, Tick: 0);
        return Results.Json(memory, BatonJson.Options);
    }

    private static async Task<IResult> FromSecondaryAsync(HttpRequest http, Coordinators coordinators, MirrorRole role)
    {
        var primary = (await JsonBody.ReadAsync<SecondaryMetadataRequest>(http)).ClusterId;
        var coordinator = coordinators.Require();

        // The LSN is read first, so that the state has at least that cut.
        var progress = coordinator.Log.Mirror.Copy;
        var (cutLsn, confirmedAt) = (progress.CutLsnAt(primary), progress.CompleteAt);
        var copy = SecondaryMetadata.Of(coordinator.Store.Cached, role.ClusterId, primary);
        var cut = copy.Cut is { } stored ? stored with { At = stored.CurrentAt(confirmedAt) } : null;
        return Results.Json(copy with { Cut = cut, CutLsn = cutLsn }, BatonJson.Options);
    }

    private static async Task<IResult> FromReplicaAsync(string channel, HttpRequest http, ReplicaTable replicas, CancellationToken ct)
    {
        ChannelNames.CheckAny(channel);
        var (fromLsn, throughLsn) = await JsonBody.ReadAsync<ReplicaRecordsRequest>(http);

        // Followed or not, and without a leader to verify it against.
        await replicas.Store.OpenIfExistsAsync().WaitAsync(ct);
        var log = replicas.Store.Find(channel);
        return await PageAsync(log?.ReadAsync(Math.Max(fromLsn, log.FirstLsn), throughLsn, ct) ?? AsyncEnumerable.Empty<WalEntry>());
    }

    private static async Task<IResult> FromReplicatedAsync(string channel, HttpRequest http, ChannelTable channels, CancellationToken ct)
    {
        ChannelNames.CheckAny(channel);
        var request = await JsonBody.ReadAsync<ReplicatedRecordsRequest>(http);
        return Results.Json(await ReplicatedCopy.SearchAsync(channels.Partition(channel).Log, request, ct), BatonJson.Options);
    }

    private static async Task<IResult> FromMirrorAsync(
        HttpRequest http, ChannelTable channels, MetadataCopy copy, MirrorRole role, CancellationToken ct)
    {
        var request = await JsonBody.ReadAsync<MirrorRecordsRequest>(http);
        if (copy.State.LastLsn == 0)
        {
            throw new ApiException(ApiErrorCode.Unavailable, "this node has not loaded the metadata");
        }

        if (!copy.State.Topics.TryGetValue(request.Topic, out var topic) || topic.OriginIn(role.ClusterId) != request.Origin
            || request.Partition < 0 || request.Partition >= topic.PartitionCount || role.Mirror?.Topics?.Matches(topic) != true)
        {
            throw new ApiException(ApiErrorCode.NotFound, "this cluster does not mirror that partition");
        }

        if (request.Through.Epochs.Contains(null))
        {
            throw ApiError.InvalidArgument("an epoch is null").ToException();
        }

        var led = channels.Partition(topic.ChannelOf(request.Partition));
        var fromLsn = Math.Max(request.FromLsn, led.Log.FirstLsn);
        var throughLsn = Math.Min(request.Through.Lsn, led.Mirror.DurableEnd.CommonLsn(request.Through));

        // Any gap but an epoch's stands for records that this cluster lacks too.
        return await PageAsync(fromLsn > throughLsn
            ? AsyncEnumerable.Empty<WalEntry>()
            : led.Log.RecordsAsync(fromLsn, led.Log.LastDurableLsn, ct)
                .TakeWhile(e => e.FirstLsn <= throughLsn)
                .Where(e => e.Record.Type != WalRecordType.Gap || LogGap.Of(e.Record).Epochs.Any(epoch => epoch.Lsn == e.Lsn))
                .Select(e => e.Record switch
                {
                    { Type: WalRecordType.Hole } when Math.Min(e.Lsn, throughLsn) is var lsn =>
                        new WalEntry(lsn, e.Term, e.Record with { Positions = lsn - Math.Max(e.FirstLsn, fromLsn) + 1 }),
                    { Type: WalRecordType.Broadcast or WalRecordType.AlterReplicateConfig } or { Source: not null } =>
                        e with { Record = e.Record with { IsInert = true } },
                    _ => e,
                }));
    }

    private static async Task<IResult> PageAsync(IAsyncEnumerable<WalEntry> entries)
    {
        var (page, bytes) = (new List<CopiedRecord>(), 0);
        try
        {
            await foreach (var entry in entries.TakeWhile(_ => bytes < PageBytes))
            {
                page.Add(new CopiedRecord(entry.Term, WalBatchCodec.Encode(entry.FirstLsn, [entry.Record])));
                bytes += page[^1].Batch.Length;
            }
        }
        catch (Exception e) when (e is WalDamagedException or IOException && page.Count > 0)
        {
            // The request for the next page fails with it.
        }

        return Results.Json(page, BatonJson.Options);
    }
}
