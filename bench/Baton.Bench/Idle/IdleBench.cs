using System.Collections.Concurrent;
using System.CommandLine;
using System.Globalization;
using Baton.DevHost.Chaos;
using Baton.DevHost.Chaos.Network;
using Baton.DevHost.Clusters;
using Baton.DevHost.FunctionsHost.Worker;
using Baton.DevHost.ServiceBus;
using Spectre.Console;

namespace Baton.Bench.Idle;

/// <summary>What a cluster does while nothing fails and nobody writes, and what Azure would ask for that in a month.</summary>
internal static class IdleBench
{
    public const string StorageLogVariable = "BATON_STORAGE_LOG";
    private static readonly TimeSpan Settling = TimeSpan.FromSeconds(90);

    public static Command Command()
    {
        var minutes = WholeNumber.Option("--minutes", "Minutes to measure; use a multiple of the timer's five", 1, 1_440, () => 10);
        var nodes = WholeNumber.Option("--nodes", "Nodes", 1, 20, () => 3);
        var gateways = WholeNumber.Option("--gateways", "Gateways", 1, 20, () => 2);
        var command = new Command("idle", "What an idle cluster costs a month.") { minutes, nodes, gateways };
        var profile = ConditionsOptions.AddProfile(command);
        command.SetAction((parsed, cancellationToken) =>
            RunAsync(
                parsed.GetValue(minutes), parsed.GetValue(nodes), parsed.GetValue(gateways), parsed.GetValue(profile), cancellationToken));
        return command;
    }

    private static async Task RunAsync(
        int minutes, int nodes, int gateways, StorageProfile? profile, CancellationToken cancellationToken)
    {
        var folder = Directory.CreateTempSubdirectory("baton-bench-").FullName;
        var (calls, requests) = (Path.Combine(folder, "calls"), Path.Combine(folder, "requests"));

        // Inherited by the processes that count.
        Environment.SetEnvironmentVariable(CallLog.Variable, calls);
        Environment.SetEnvironmentVariable(StorageLogVariable, requests);
        var operations = new ConcurrentQueue<(long At, string Queue, BrokerOperation What)>();
        var (window, connectionString) = await CountAsync(folder, minutes, nodes, gateways, profile, operations, cancellationToken);

        var (functions, activeSeconds) = FunctionUse.Read(calls, window);
        var storage = StorageUse.Read(requests, connectionString, window);
        var queues = operations.Where(o => window.Has(o.At)).ToList();
        Print(["function", "scale group", "executions a minute"], functions.Select(f => new[] { f.Name, f.Group, Rate(f.Executions) }));
        var active = activeSeconds.Where(g => g.Value > 0).OrderBy(g => g.Key, StringComparer.Ordinal);
        Print(["scale group", "active seconds a minute"], active.Select(g => new[] { g.Key, Rate(g.Value) }));
        Print(
            ["storage", "transaction", "by nodes, a minute", "by the function app, a minute"],
            storage.Select(s => new[] { s.OfHub ? $"{s.What} (not billed)" : s.What, $"{s.Kind}", Rate(s.ByNodes), Rate(s.ByApp) }));
        Print(
            ["queue", "operation", "a minute"],
            queues.GroupBy(o => (o.Queue, o.What)).Select(g => new[] { g.Key.Queue, $"{g.Key.What}", Rate(g.Count()) }));

        var bill = new MonthlyBill(window, nodes, functions, activeSeconds, storage, queues.Count);
        bill.Print(nodes);
        FleetBill.Print(bill, nodes, gateways);
        if (functions.Any(f => f.Group == FunctionUse.Http))
        {
            Console.WriteLine($"Nodes or gateways call the function app: {MonthlyBill.ManyNodes} of them cost more than the table says.");
        }

        Directory.Delete(folder, recursive: true);
        var date = DateTimeOffset.UtcNow.ToString("yyyy-MM-dd", CultureInfo.InvariantCulture);
        Console.WriteLine($"{nodes} nodes, {gateways} gateways, {minutes} minutes, {date}. Excludes stored data, traffic and logs.");
        Console.WriteLine($"USD a month, without nodes and gateways: {MonthlyBill.Usd(bill.Total)}");

        string Rate(double count) => (count / window.Minutes).ToString("#,0.0", CultureInfo.InvariantCulture);
    }

    private static async Task<(Window Window, string ConnectionString)> CountAsync(
        string folder,
        int minutes,
        int nodes,
        int gateways,
        StorageProfile? profile,
        ConcurrentQueue<(long At, string Queue, BrokerOperation What)> operations,
        CancellationToken cancellationToken)
    {
        await using var broker = ServiceBusBroker.Start(new ServiceBusBrokerOptions
        {
            OnOperation = (queue, what) => operations.Enqueue((Now(), queue, what)),
            SendLatency = () => profile?.Queue ?? TimeSpan.Zero,
        });
        await using var nodeStorage = new StorageRelay();
        await using var machine = await LocalMachine.StartAsync(folder, ["a"], keepData: false, profile, cancellationToken);

        // Azurite's log tells the nodes' calls by the relay's port, which a proxy behind the relay would replace.
        var direct = machine.Azurite.ConnectionString(new DataFolder(folder).Secrets("a").Account.Name);
        await using var nodeProxy = await FlakyStorage.StartAsync(nodeStorage.Before(direct), cancellationToken);
        nodeProxy.Profile = profile;
        var cluster = await machine.StartClusterAsync(
            "a",
            o => o with
            {
                Nodes = nodes,
                Channels = nodes,
                ReplicationFactor = Math.Min(2, nodes),
                ServiceBus = broker,
                NodeSettings = new Dictionary<string, string>(StringComparer.Ordinal)
                {
                    ["Storage__ConnectionString"] = nodeProxy.ConnectionString,
                },
            },
            cancellationToken);
        var further = Enumerable.Range(2, gateways - 1).Select(cluster.StartFurtherGateway).ToList();
        try
        {
            await Task.Delay(Settling, cancellationToken);
            var from = Now();
            Console.WriteLine($"Counting for {minutes} minutes …");
            await Task.Delay(TimeSpan.FromMinutes(minutes), cancellationToken);
            return (new Window(from, Now()), direct);
        }
        finally
        {
            await Task.WhenAll(further.Select(g => g.DisposeAsync().AsTask()));
            await cluster.KillEverythingAsync();
        }
    }

    private static void Print(string[] columns, IEnumerable<string[]> rows)
    {
        var table = new Table().Border(TableBorder.Markdown).AddColumns(columns);
        foreach (var row in rows)
        {
            table.AddRow(row);
        }

        AnsiConsole.Write(table);
    }

    private static long Now() => DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();
}
