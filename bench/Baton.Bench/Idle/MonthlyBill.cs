using System.Globalization;
using Baton.Deployment.Pricing;
using Spectre.Console;

namespace Baton.Bench.Idle;

/// <summary>What was counted, as a month's bill: for the cluster that ran, and for one of many nodes.</summary>
internal sealed class MonthlyBill
{
    public const int ManyNodes = 100;

    /// <summary>
    /// The scale controller looks at every queue of a task hub every ten seconds, whether anything runs or not:
    /// https://github.com/Azure/azure-functions-durable-extension/issues/391.
    /// </summary>
    private const double LooksAMonth = Price.MonthHours * 3600 / 10;

    /// <summary>The hub's one control queue and its queue of activities, each asked for its length and its oldest message.</summary>
    private const int CallsALook = 2 * 2;

    /// <summary>The functions with a Service Bus trigger.</summary>
    private const int TriggeringQueues = 2;

    /// <summary>Each has a connection to Service Bus. The Basic tier has 100, some of them for the function app.</summary>
    private const int MostNodesOfBasic = 90;

    private readonly List<(string What, double Quantity, double AtMany, Price Price)> _lines = [];

    public MonthlyBill(
        Window window,
        int nodes,
        IReadOnlyList<FunctionUse> functions,
        IReadOnlyDictionary<string, double> activeSeconds,
        IReadOnlyList<StorageUse> storage,
        int queueOperations)
    {
        var month = window.InMonth;
        var more = (double)ManyNodes / nodes;
        var ready = (Seconds: activeSeconds.GetValueOrDefault(FunctionUse.Urgent), Executions: Executions(isReady: true));
        var onDemandSeconds = activeSeconds.Values.Sum() - ready.Seconds;
        Add("on demand: GB-s while functions run", onDemandSeconds * month * Price.InstanceGb, Price.OnDemandTime);
        Add("on demand: executions", Executions(isReady: false) * month, Price.OnDemandExecutions);
        Add("always ready, UrgentFailover: GB-s", Price.ReadyInstances * Price.MonthHours * 3600 * Price.InstanceGb, Price.ReadyBase);
        Add("always ready: GB-s while it runs", ready.Seconds * month * Price.InstanceGb, Price.ReadyTime);
        Add("always ready: executions", ready.Executions * month, Price.ReadyExecutions);
        AddStorage("table transactions", Price.Tables, StorageKind.TableRead, StorageKind.TableQuery, StorageKind.TableWrite);
        AddStorage("blob writes and lists", Price.BlobWrites, StorageKind.BlobWrite);
        AddStorage("blob reads and leases", Price.BlobReads, StorageKind.BlobRead);
        Add("the scale controller's polls of the task hub", LooksAMonth * CallsALook, Price.StorageQueues);
        Add("Service Bus operations", (queueOperations * month) + (LooksAMonth * TriggeringQueues), Price.ServiceBus);
        _lines.Add(("Service Bus: Standard tier, for more connections", Standard(nodes), Standard(ManyNodes), Price.StandardServiceBus));

        int Executions(bool isReady) => functions.Where(f => f.Group == FunctionUse.Urgent == isReady).Sum(f => f.Executions);

        void Add(string what, double quantity, Price price) => _lines.Add((what, quantity, quantity, price));

        void AddStorage(string what, Price price, params StorageKind[] kinds)
        {
            // The task hub's own are left out: in Azure its listener runs only while an orchestration does, and here always.
            var mine = storage.Where(s => !s.OfHub && kinds.Contains(s.Kind)).ToList();
            var (byNodes, byApp) = (mine.Sum(s => s.ByNodes) * month, mine.Sum(s => s.ByApp) * month);
            _lines.Add((what, byNodes + byApp, (byNodes * more) + byApp, price));
        }
    }

    /// <summary>In US dollars.</summary>
    public double Total => TotalOf(clusters: 1);

    /// <summary>The same for several such clusters in one subscription, which has each free grant once.</summary>
    public double TotalOf(int clusters) => _lines.Sum(l => l.Price.Of(l.Quantity * clusters));

    public void Print(int nodes)
    {
        var table = new Table().Border(TableBorder.Markdown).AddColumns("a month", "quantity", "USD", $"USD, {ManyNodes} nodes", "price");
        foreach (var (what, quantity, atMany, price) in _lines)
        {
            var free = price.Free > 0 ? string.Create(CultureInfo.InvariantCulture, $", {price.Free:#,0} free") : "";
            table.AddRow(
                what,
                quantity.ToString("#,0", CultureInfo.InvariantCulture),
                Usd(price.Of(quantity)),
                Usd(price.Of(atMany)),
                string.Create(CultureInfo.InvariantCulture, $"{price.Usd:0.######} for {price.Unit:#,0}{free}"));
        }

        table.AddRow($"all, {nodes} nodes", "", Usd(Total), Usd(_lines.Sum(l => l.Price.Of(l.AtMany))), "");
        AnsiConsole.Write(table);
    }

    public static string Usd(double usd) => usd.ToString("0.00", CultureInfo.InvariantCulture);

    private static int Standard(int nodes) => nodes > MostNodesOfBasic ? 1 : 0;
}
