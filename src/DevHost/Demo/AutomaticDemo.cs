using System.Collections.ObjectModel;
using System.Diagnostics;
using Baton.Core.Http.Routes;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Status;
using Baton.Core.Promotion;
using Baton.Core.Promotion.Witness;
using Baton.DevHost.Chaos.Kafka;
using Baton.DevHost.Clusters;
using Baton.DevHost.Mirror;
using Baton.DevHost.Processes;
using static System.FormattableString;

namespace Baton.DevHost.Demo;

/// <summary>
/// A pair with a witness loses each region twice, by a kill and by silence, under transactional Kafka clients. Once the witness is set, the
/// demo only signals and starts processes, and reads. Times are printed and never checked, since they depend on the machine.
/// <para>
/// kafkajs does not leave a silent broker, so the application disconnects after 5 s.
/// </para>
/// </summary>
internal sealed class AutomaticDemo(DemoRun run, KafkaTransactions clients, TimeSpan delay, CancellationToken ct)
{
    private const int TimelineEntries = 100;
    private const int FindingsShown = 5;
    private static readonly TimeSpan GoalAboveDelay = TimeSpan.FromSeconds(5);

    /// <summary>The clients leave a gateway that has been silent for this long.</summary>
    private static readonly TimeSpan ClientTimeout = TimeSpan.FromSeconds(5);

    private readonly Narrator _narrator = run.Narrator;
    private readonly List<string> _times = [];

    private enum Fault
    {
        Kill,
        Silence,
    }

    /// <summary>Runs it.</summary>
    /// <param name="dataFolder">Where each run makes its folder.</param>
    /// <param name="conditions">The storage profile, pacing and TLS.</param>
    /// <param name="delayMs">The witness's delay; null for its default.</param>
    /// <param name="ct">Ctrl-C.</param>
    /// <returns>0 when every observation was as expected, else 1.</returns>
    public static Task<int> RunAsync(string dataFolder, Conditions conditions, long? delayMs, CancellationToken ct) => DemoRun.RunAsync(
        dataFolder,
        conditions,
        ReadOnlyDictionary<string, string>.Empty,
        sharesStorage: false,
        async run =>
        {
            await using var witness = await LocalWitness.StartAsync(
                Path.Combine(run.Folder, "witness"), keepData: true, port: 0, conditions.Storage, ct);
            run.Narrator.Chapter("Cluster a is made primary and b its secondary, with RPO 0 and a witness");
            await Mirroring.AttachAsync(run.A, run.B, ct);
            await Mirroring.SetWitnessAsync(run.A, run.B, witness.Configuration(delayMs), ct);
            var delay = TimeSpan.FromMilliseconds(delayMs ?? WitnessConfiguration.DefaultDelayMs);
            run.Narrator.Say(Invariant($"the witness is {witness.Uri}, in a storage service of its own; delay {delay.TotalSeconds} s"));
            await using var clients = await KafkaTransactions.StartAsync("orders", run.A, run.B, ClientTimeout, ct);
            await new AutomaticDemo(run, clients, delay, ct).TellAsync();
        },
        ct);

    private async Task TellAsync()
    {
        _narrator.Say("kafkajs runs three transactional producers, a read_committed group and an exactly-once copier");
        await ObserveWitnessAsync(run.A, "primary a, in sync: b");
        _narrator.Say("from here on, no operator sends a command");

        await LoseBothAsync(primary: run.A, secondary: run.B, Fault.Kill);
        if (!FrozenProcesses.IsSupported)
        {
            _narrator.Say("Windows cannot freeze a process, so each region is killed again instead of going silent");
        }

        var audit = await LoseBothAsync(primary: run.B, secondary: run.A, FrozenProcesses.IsSupported ? Fault.Silence : Fault.Kill);

        await CheckAsync(audit);
        _narrator.Chapter("Time from the loss of a region until writes resumed");
        _times.ForEach(_narrator.Say);
    }

    /// <summary>Loses the secondary's region and then the primary's, so the clusters have changed places afterwards.</summary>
    private async Task<KafkaAudit> LoseBothAsync(LocalCluster primary, LocalCluster secondary, Fault fault)
    {
        var audit = new KafkaAudit(clients, primary, secondary, PromotionMode.Lossless, ct);
        var how = fault == Fault.Kill ? "is killed" : "goes silent";
        await audit.MirroredAsync();

        _narrator.Chapter($"The region of {secondary.ClusterId}, the secondary, {how}, and {primary.ClusterId} goes on alone");
        var withoutSecondary = await LoseAsync(secondary, survivor: primary, fault, whileLostAsync: () => Task.CompletedTask);
        NoteTime($"the secondary's region {how}", withoutSecondary, PeerSilence.PrimaryDelay((long)delay.TotalMilliseconds));
        await audit.MirroredAsync();

        _narrator.Chapter($"The region of {primary.ClusterId}, the primary, {how}, and {secondary.ClusterId} promotes itself");
        var withoutPrimary = await LoseAsync(primary, survivor: secondary, fault, whileLostAsync: async () =>
        {
            await audit.PromotedAsync();
            _narrator.Observe("Mode of the promotion", PromotionMode.Lossless, (await StatusAsync(secondary)).Cut?.Mode);
        });
        NoteTime($"the primary's region {how}", withoutPrimary, delay);
        return audit;
    }

    /// <summary>Loses a region until the other has taken over, and brings it back.</summary>
    /// <returns>The time from the loss until the first commit.</returns>
    private async Task<TimeSpan> LoseAsync(LocalCluster lost, LocalCluster survivor, Fault fault, Func<Task> whileLostAsync)
    {
        TimeSpan resumed;
        var lostAt = DateTimeOffset.UtcNow;
        await using (await BeginAsync(lost, fault))
        {
            resumed = await ResumedAsync(lost, survivor, lostAt);
            await whileLostAsync();
        }

        await ReturnAsync(lost, survivor, fault);
        return resumed;
    }

    /// <returns>What ends the silence; null after a kill.</returns>
    private async Task<FrozenProcesses?> BeginAsync(LocalCluster lost, Fault fault)
    {
        if (fault == Fault.Kill)
        {
            await lost.KillEverythingAsync();
            _narrator.Say($"SIGKILL to all of {lost.ClusterId}: control plane, nodes and gateway");
            return null;
        }

        var storage = run.Machines[lost.ClusterId].Azurite.Process.Id;
        int[] processIds = [.. lost.ProcessIds, await lost.FunctionAppProcessIdAsync(ct), storage];
        _narrator.Say($"SIGSTOP to all of {lost.ClusterId}: control plane, nodes, gateway and storage");
        return await FrozenProcesses.FreezeAsync(processIds, ct);
    }

    private async Task<TimeSpan> ResumedAsync(LocalCluster lost, LocalCluster survivor, DateTimeOffset lostAt)
    {
        await clients.NextCommitAsync(ct);
        var resumed = DateTimeOffset.UtcNow - lostAt;
        _narrator.Say(Invariant($"writes resumed after {resumed.TotalSeconds:0.0} s: a Kafka transaction is committed"));
        await clients.ProgressAsync($"without cluster {lost.ClusterId}", ct);
        _narrator.Say(Invariant($"every producer has committed again after {(DateTimeOffset.UtcNow - lostAt).TotalSeconds:0.0} s"));

        await Mirroring.AloneAsync(survivor, ct);
        await SayTimelineAsync(survivor, lostAt);
        var status = await ObserveWitnessAsync(survivor, $"primary {survivor.ClusterId}, in sync: none");
        _narrator.Observe("The status says that the pair is unprotected", status is { IsProtected: false }, status?.Problem ?? "");
        return resumed;
    }

    private async Task ReturnAsync(LocalCluster lost, LocalCluster primary, Fault fault)
    {
        _narrator.Chapter($"The region of {lost.ClusterId} returns, and {lost.ClusterId} catches up as the secondary");
        var (startedAt, clock) = (DateTimeOffset.UtcNow, Stopwatch.StartNew());
        if (fault == Fault.Kill)
        {
            await Mirroring.RestartAsync(lost, ct);
        }

        _narrator.Say($"the processes of {lost.ClusterId} {(fault == Fault.Kill ? "run again" : "got SIGCONT")}");
        await Mirroring.ProtectedAsync(primary, lost, ct);
        _narrator.Say(Invariant($"the pair is protected again {clock.Elapsed.TotalSeconds:0.0} s after the return began"));
        await SayTimelineAsync(lost, startedAt);
        await SayTimelineAsync(primary, startedAt);
        await ObserveWitnessAsync(primary, $"primary {primary.ClusterId}, in sync: {lost.ClusterId}");
        _narrator.Observe($"Role of {lost.ClusterId}", ClusterRole.Secondary, (await lost.Client.ReplicateConfigurationAsync(ct)).Role);
        _narrator.Observe(
            $"Only {primary.ClusterId} accepts writes", (await StatusAsync(primary)).TakesWrites && !(await StatusAsync(lost)).TakesWrites);
    }

    private async Task CheckAsync(KafkaAudit audit)
    {
        _narrator.Chapter("Every message is checked in both clusters");
        var check = await audit.FinishAsync();
        _narrator.Say($"{check.Events.Committed.Count} commits were acknowledged; kafkajs replaced a client {clients.Errors} times");
        var onB = check with { Logs = [check.Logs[1], check.Logs[0]], Copy = await audit.CopiedAsync(run.B, check.Logs[1]) };
        foreach (var (id, of) in new[] { (run.A.ClusterId, check), (run.B.ClusterId, onB) })
        {
            var values = of.Logs[0].Select(m => m.Value).ToList();
            var duplicates = values.Count - values.Distinct(StringComparer.Ordinal).Count();
            _narrator.Observe($"{id}: acknowledged transactions that are lost", 0, of.Lost.Count);
            _narrator.Observe($"{id}: torn transactions", 0, of.Torn.Count);
            _narrator.Observe($"{id}: duplicates among {values.Count} messages", 0, duplicates);
            ObserveNone($"{id}: the copy has each of them exactly once", [.. of.Copies()]);
        }

        ObserveNone("Both clusters have the same offsets; the group read all, in order, and nothing aborted", check.Findings);
    }

    private void ObserveNone(string what, IReadOnlyList<string> findings) =>
        _narrator.Observe(what, findings.Count == 0, string.Join("; ", findings.Take(FindingsShown)));

    private async Task<WitnessStatus?> ObserveWitnessAsync(LocalCluster cluster, string expected)
    {
        var status = (await StatusAsync(cluster)).Witness;
        var seen = status?.Record is { } record
            ? $"primary {record.Primary}, in sync: {string.Join(", ", record.InSync.DefaultIfEmpty("none"))}"
            : status?.Problem;
        _narrator.Observe("The witness", expected, seen);
        return status;
    }

    private async Task SayTimelineAsync(LocalCluster cluster, DateTimeOffset since)
    {
        var entries = await cluster.Client.TimelineAsync(TimelineEntries, ct);
        foreach (var entry in entries.Where(e => e.At >= since && e.Kind is "witness" or "promotionFinished").OrderBy(e => e.At))
        {
            _narrator.Say(Invariant($"   timeline of {cluster.ClusterId}, +{(entry.At - since).TotalSeconds:0.0} s: {entry.Summary}"));
        }
    }

    private void NoteTime(string loss, TimeSpan resumed, TimeSpan wait) => _times.Add(
        Invariant($"{loss}: {resumed.TotalSeconds:0.0} s. The survivor waits {wait.TotalSeconds:0.#} s, ")
        + Invariant($"and the goal is {(wait + GoalAboveDelay).TotalSeconds:0.#} s"));

    private async Task<MirrorStatus> StatusAsync(LocalCluster cluster) =>
        (await cluster.Client.CallAsync(PairRoutes.ReadMirror, ct)).Value;
}
