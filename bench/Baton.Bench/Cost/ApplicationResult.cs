using Baton.Bench.Kafka;
using Spectre.Console;

namespace Baton.Bench.Cost;

/// <summary>The figures of one application, and the check of its output.</summary>
internal sealed record ApplicationResult
{
    private static readonly (string What, Func<ApplicationResult, string> Value)[] Rows =
    [
        ("messages acknowledged a second", r => $"{r.Usage.Acknowledged:N0}"),
        ("  MB/s", r => $"{r.Megabytes:0.0}"),
        ("messages consumed a second", r => $"{r.Usage.Processed:N0}"),
        ("blob writes a second", r => $"{r.Bill.Writes:0.0}"),
        ("  appends to journals", r => r.Calls(CallKind.JournalAppend)),
        ("  appends to __metadata", r => r.Calls(CallKind.MetadataAppend)),
        ("  appends to partitions", r => r.Calls(CallKind.PartitionAppend)),
        ("  creates, seals, lists, snapshots", r => r.Calls(CallKind.OtherBlobWrite)),
        ("  later flushes, computed", r => $"{r.Bill.LaterFlushes:0.0}"),
        ("blob reads a second", r => r.Calls(CallKind.BlobRead)),
        ("blob deletes a second", r => r.Calls(CallKind.BlobDelete)),
        ("table calls a second", r => r.Calls(CallKind.Table)),
        ("USD a month for all calls", r => $"{r.Bill.TotalUsd:N0}"),
        ("cores of Baton", r => $"{r.Cores:0.00}"),
        ("  gateway", r => $"{r.Usage.GatewayCores:0.00}"),
        ("  nodes", r => $"{r.Usage.NodeCores:0.00}"),
        ("  CPU ms per MB", r => $"{r.Cores * 1_000 / r.Megabytes:N0}"),
        ("cores of clients and storage proxy", r => $"{r.Usage.ClientCores:0.00}"),
        ("cores of Azurite", r => $"{r.Usage.StorageCores:0.00}"),
        ("new TCP connections a second", r => $"{r.Usage.Connections:0.0}"),
        ("replication messages per block", r => r.PerBlock(r.Usage.Replication.Messages)),
        ("replica fsyncs per block", r => r.PerBlock(r.Usage.Replication.Fsyncs)),
        ("acknowledgement in ms, median", r => $"{Percentile(r.Acknowledgement, 0.5):N0}"),
        ("  p99", r => $"{Percentile(r.Acknowledgement, 0.99):N0}"),
        ("end to end in ms, median", r => $"{Percentile(r.EndToEnd, 0.5):N0}"),
        ("  p99", r => $"{Percentile(r.EndToEnd, 0.99):N0}"),
        ("storage responses lost", r => $"{r.LostResponses}"),
        ("leader changes", r => $"{r.LeaderChanges}"),
        ("producer errors", r => $"{r.Errors}"),
        ("lost, duplicated, reordered", r => $"{r.Lost}, {r.Output.Duplicated}, {r.Output.Reordered}"),
        ("output", r => r.IsCorrect ? "ok" : "NOT"),
    ];

    public required Application Application { get; init; }

    public required Usage Usage { get; init; }

    public required StorageBill Bill { get; init; }

    public required Samples Acknowledgement { get; init; }

    public required Samples? EndToEnd { get; init; }

    /// <summary>Responses that the storage profile dropped. Like a leader change, one is enough to distort a short run.</summary>
    public required long LostResponses { get; init; }

    public required long LeaderChanges { get; init; }

    public required int Errors { get; init; }

    public required Deliveries Output { get; init; }

    public required int Lost { get; init; }

    /// <summary>No client has a reason to resend or to rebalance, so even the at-least-once applications must be exact.</summary>
    public bool IsCorrect => Errors + Lost + Output.Duplicated + Output.Reordered == 0;

    public double Cores => Usage.GatewayCores + Usage.NodeCores;

    private double Megabytes => Usage.Acknowledged * KafkaBench.MessageBytes / 1e6;

    /// <summary>Prints a table with a column for each application.</summary>
    public static void Print(int partitions, IReadOnlyList<ApplicationResult> results)
    {
        var table = new Table().Border(TableBorder.Markdown)
            .AddColumns([$"{partitions} partitions", .. results.Select(r => r.Application.Name)]);
        foreach (var (what, value) in Rows)
        {
            table.AddRow([what, .. results.Select(value)]);
        }

        AnsiConsole.Write(table);
    }

    public string Summary(int partitions) =>
        $"{partitions} partitions, {Usage.Acknowledged:N0} messages/s, {Errors} errors, "
        + $"median latency {Percentile(Acknowledgement, 0.5):0} ms: "
        + $"{Bill.CountedWrites:0.0} billed writes a second and {Bill.LaterFlushes:0.0} later flushes, {Bill.WritesUsd:N0} USD a month";

    private static double? Percentile(Samples? samples, double share) => samples is { Count: > 0 } ? samples.Percentile(share) : null;

    private string PerBlock(double? rate) => $"{rate / Bill.Blocks:0.0}";

    private string Calls(CallKind kind) => $"{Bill.Rate(kind):0.0}";
}
