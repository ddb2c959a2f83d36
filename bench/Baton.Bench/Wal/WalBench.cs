using System.CommandLine;
using System.Globalization;
using Baton.DevHost.Chaos;
using Baton.DevHost.Commands;
using Baton.Storage;
using Baton.Storage.Wal;
using Baton.Storage.Wal.Store;
using Baton.Storage.Wal.Takeover;
using Microsoft.Extensions.Logging.Abstractions;
using Spectre.Console;

namespace Baton.Bench.Wal;

/// <summary>The log beside the raw calls of the same run, in turns, so that both see the same machine.</summary>
internal static class WalBench
{
    private const int LoneBytes = 256;
    private const int SharedBytes = 1024;
    private const int Writers = 256;
    private const int TailRecords = 10_000;
    private static readonly int[] ManyWriters = [1_024, 4_096];

    public static Command Command()
    {
        var seconds = WholeNumber.Option("--seconds", "How long each throughput row runs", 1, 600, () => 10);
        var profile = StorageProfileOption.Create();
        var command = new Command("wal", "The log: appends, reads, openings and framing, as ratios to the raw calls.") { seconds, profile };
        command.SetAction((parsed, cancellationToken) =>
            RunAsync(TimeSpan.FromSeconds(parsed.GetValue(seconds)), parsed.GetValue(profile), cancellationToken));
        return command;
    }

    /// <summary>The journal of a new node, with default settings.</summary>
    public static NodeJournal NewJournal(BatonStorage storage) => NewStore(storage).NewJournal("bench", opensAtOnce: 32);

    private static WalStore NewStore(BatonStorage storage) =>
        new(storage, new WalOptions(), TimeProvider.System, NullLoggerFactory.Instance);

    private static async Task RunAsync(TimeSpan duration, StorageProfile? profile, CancellationToken cancellationToken)
    {
        var table = new Table().Border(TableBorder.Markdown).AddColumns("what", "Baton", "raw", "ratio");

        // First, while the array pools are empty, and in an account of its own, because it leaves a large directory.
        await BenchAccount.UseAsync(profile: null, account => AddIdleAsync(table, account, cancellationToken), cancellationToken);
        await BenchAccount.UseAsync(profile, account => AddTimesAsync(table, account, duration, cancellationToken), cancellationToken);

        var (framing, copy) = Framing.Measure();
        table.AddRow(
            "encode and checksum 1 KiB records, one core", GigaBytes(framing.BytesPerSecond),
            $"{GigaBytes(copy.BytesPerSecond)} (copy and checksum)", Ratio(framing.BytesPerSecond / copy.BytesPerSecond));
        table.AddRow(
            "allocated to queue one record", Text($"{framing.AllocatedPerRecord:0.00} B"), Text($"{copy.AllocatedPerRecord:0.00} B"), "");
        table.AddRow("allocated by the metrics of an append", Text($"{Footprint.BytesPerCountedAppend():0.00} B"), "", "");
        AnsiConsole.Write(table);
        Console.WriteLine(BenchAccount.Describe(profile));
    }

    private static async Task<BatonStorage> PrepareAsync(string account, CancellationToken cancellationToken)
    {
        var storage = BatonStorage.Open(new StorageOptions { ConnectionString = account });
        await NewStore(storage).PrepareAsync(cancellationToken);
        await storage.Blobs.GetBlobContainerClient("raw").CreateIfNotExistsAsync(cancellationToken: cancellationToken);
        return storage;
    }

    private static async Task AddIdleAsync(Table table, string account, CancellationToken cancellationToken)
    {
        var bytes = await Footprint.BytesPerIdleChannelAsync(await PrepareAsync(account, cancellationToken), cancellationToken);
        table.AddRow($"heap for each of {Footprint.Channels:N0} idle logs", Text($"{bytes / 1024.0:0.0} KiB"), "", "");
    }

    private static async Task AddTimesAsync(Table table, string account, TimeSpan duration, CancellationToken cancellationToken)
    {
        var storage = await PrepareAsync(account, cancellationToken);
        var lone = await AddLoneAsync(table, storage, duration, cancellationToken);
        await AddSharedAsync(table, storage, lone, duration, cancellationToken);
        var (read, downloaded) = await ReadBack.MeasureAsync(NewStore(storage), storage, duration, cancellationToken);
        table.AddRow(
            "read back, every checksum verified", MegaBytes(read), $"{MegaBytes(downloaded)} (ranged download)", Ratio(read / downloaded));
        var (opened, raw) = await Opening.MeasureAsync(storage, TailRecords, LoneBytes, cancellationToken);
        table.AddRow(
            $"take over {TailRecords:N0} records in {Opening.Blocks} blocks, p50", Samples.Ms(opened.Median), Samples.Ms(raw.Median),
            Ratio(opened.Median / raw.Median));
    }

    private static async Task<Samples> AddLoneAsync(
        Table table, BatonStorage storage, TimeSpan duration, CancellationToken cancellationToken)
    {
        var (lone, raw) = await Appends.LoneAsync(storage, LoneBytes, duration, cancellationToken);
        table.AddRow($"one writer, {LoneBytes} B, p50", Samples.Ms(lone.Median), Samples.Ms(raw.Median), Ratio(lone.Median / raw.Median));
        table.AddRow(
            $"one writer, {LoneBytes} B, p99", Samples.Ms(lone.Percentile(0.99)), Samples.Ms(raw.Percentile(0.99)),
            Ratio(lone.Percentile(0.99) / raw.Percentile(0.99)));
        return lone;
    }

    private static async Task AddSharedAsync(
        Table table, BatonStorage storage, Samples lone, TimeSpan duration, CancellationToken cancellationToken)
    {
        var shared = await Appends.SharedAsync(storage, Writers, SharedBytes, duration, cancellationToken);
        var raw = await Appends.RawRateAsync(storage, shared.BytesPerBatch, duration, cancellationToken);
        table.AddRow(
            $"{Writers} writers, {SharedBytes} B, payload",
            Text($"{shared.MessagesPerSecond:N0} msg/s, {MegaBytes(shared.MessagesPerSecond * SharedBytes)}"),
            Text($"{MegaBytes(raw)} in blocks of {shared.BytesPerBatch:N0} B"),
            Ratio(shared.MessagesPerSecond * SharedBytes / raw));
        table.AddRow("allocated per message, flush included", Text($"{shared.AllocatedPerMessage:N0} B"), "", "");
        var loneRate = 1000 / lone.Median;
        table.AddRow(
            $"{Writers} writers compared with one", Text($"{shared.MessagesPerSecond:N0} msg/s"), Text($"{loneRate:N0} msg/s (one writer)"),
            Ratio(shared.MessagesPerSecond / loneRate));
        foreach (var writers in ManyWriters)
        {
            var many = await Appends.SharedAsync(storage, writers, SharedBytes, duration, cancellationToken);
            var rawMany = await Appends.RawRateAsync(storage, many.BytesPerBatch, duration, cancellationToken);
            table.AddRow(
                $"{writers:N0} writers, {SharedBytes} B, one channel",
                Text($"{many.MessagesPerSecond:N0} msg/s, {MegaBytes(many.MessagesPerSecond * SharedBytes)}"),
                Text($"{MegaBytes(rawMany)} in blocks of {many.BytesPerBatch:N0} B"),
                Ratio(many.MessagesPerSecond * SharedBytes / rawMany));
        }
    }

    private static string Ratio(double ratio) => Text($"{ratio:0.00}");

    private static string MegaBytes(double bytesPerSecond) => Text($"{bytesPerSecond / 1e6:0.0} MB/s");

    private static string GigaBytes(double bytesPerSecond) => Text($"{bytesPerSecond / 1e9:0.00} GB/s");

    private static string Text(FormattableString text) => text.ToString(CultureInfo.InvariantCulture);
}
