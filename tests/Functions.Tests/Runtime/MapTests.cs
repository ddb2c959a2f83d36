using System.Reflection;
using System.Text.RegularExpressions;
using Azure.Data.Tables;
using Baton.Functions.Runtime;
using Baton.Functions.Runtime.Messaging;
using Baton.Functions.Tests.Harness;
using Microsoft.Azure.Functions.Worker;
using Microsoft.Azure.Functions.Worker.Extensions.Abstractions;

namespace Baton.Functions.Tests.Runtime;

/// <summary>Compares the control plane's README with its code. A failure prints the rows to add and to delete.</summary>
public sealed partial class MapTests(ModelAccounts storage) : IClassFixture<ModelAccounts>
{
    private const string Page = "src/Functions/README.md";

    private static readonly List<AppFunction> Functions = [.. WorkerSetup.Functions.Select(method => new AppFunction(method))];

    [GeneratedRegex(@"[Oo]rchestration\s`(?<name>[\w-]+)`|`(?<name>[\w-]+)`\sorchestration", RegexOptions.None, 60_000)]
    private static partial Regex NamedOrchestration { get; }

    [Fact]
    public void The_map_lists_the_queue_and_timer_triggers() => AssertRows(
        "Triggers",
        Functions.Where(f => f.Kind is not ("Http" or "Orchestration" or "Activity")).Select(f => f.Trigger switch
        {
            ServiceBusTriggerAttribute queue => $"| `{f.Name}` | queue `{queue.QueueName}` |",
            TimerTriggerAttribute timer => $"| `{f.Name}` | timer `{timer.Schedule}` |",
            _ => $"| `{f.Name}` | {f.Kind} |",
        }));

    [Fact]
    public void The_map_lists_the_queue_messages() => AssertRows(
        "Queue messages",
        from type in typeof(UrgentMessage).Assembly.GetTypes()
        where type.BaseType == typeof(UrgentMessage) || type.BaseType == typeof(RoutineMessage)
        select $"| `{type.BaseType!.Name}.{type.Name}` |");

    [Fact]
    public void The_map_lists_each_orchestration_with_its_starters_and_activities() => AssertRows(
        "Orchestrations",
        from f in OfKind("Orchestration")
        let starters = List(Orchestrations.StartersOf(f.Name))
        select $"| `{f.Name}` | `{f.Folder}` | {starters} | {List(ActivitiesOf(f))} |");

    [Fact]
    public async Task The_map_lists_the_tables()
    {
        await using var plane = await ControlPlane.StartAsync(storage.NewAccount());

        var tables = typeof(ControlPlaneTables).GetProperties().Select(p => p.GetValue(plane.Get<ControlPlaneTables>()));

        AssertRows("Tables", tables.OfType<TableClient>().Select(table => $"| `{table.Name}` |"));
    }

    [Fact]
    public void Every_activity_has_an_orchestration() => AssertNone(
        "No orchestration calls these activities",
        OfKind("Activity").Select(f => f.Name).Except(OfKind("Orchestration").SelectMany(ActivitiesOf), StringComparer.Ordinal));

    [Fact]
    public void Every_orchestration_has_a_starter() => AssertNone(
        "Nothing starts these", OfKind("Orchestration").Select(f => f.Name).Where(name => !Orchestrations.StartersOf(name).Any()));

    [Fact]
    public void Released_functions_keep_their_names_and_routes()
    {
        var current = HttpRoutes.All.Select(f => $"{f.Name} {f.Verb} {f.Route}").Concat(Functions.Select(f => $"{f.Name} {f.Kind}"));

        var released = Read("tests/Functions.Tests/Runtime/ReleasedFunctions.txt").Trim().Split('\n').Skip(1);

        AssertNone("Callers or running operations need these. Restore them", released.Except(current, StringComparer.Ordinal));
    }

    [Fact]
    public void The_manual_names_only_live_orchestrations()
    {
        var names = OfKind("Orchestration").Select(f => f.Name).ToList();
        var pages = Directory.EnumerateFiles(Path.Combine(DocsPage.Root, "docs"), "*.md", SearchOption.AllDirectories).Append("README.md");

        AssertNone(
            "These orchestrations do not exist",
            from page in pages
            let text = Read(page)
            from name in NamedOrchestration.Matches(text).Select(match => match.Groups["name"].Value)
            where !names.Contains(name, StringComparer.Ordinal)
            select $"{page}: {name}");
    }

    private static IEnumerable<AppFunction> OfKind(string kind) => Functions.Where(f => f.Kind == kind);

    private static IEnumerable<string> ActivitiesOf(AppFunction orchestration) =>
        OfKind("Activity").Select(f => f.Name).Intersect(Orchestrations.LiteralsOf(orchestration.Method), StringComparer.Ordinal);

    private static string List(IEnumerable<string> names) => string.Join(", ", names.Order(StringComparer.Ordinal).Select(n => $"`{n}`"));

    private static string Read(string path) => File.ReadAllText(Path.Combine(DocsPage.Root, path)).ReplaceLineEndings("\n");

    // A row may have further cells, with prose.
    private static void AssertRows(string section, IEnumerable<string> starts)
    {
        var expected = starts.ToList();
        var rows = Read(Page).Split($"\n## {section}\n")[1].Split("\n## ")[0].Split('\n').Where(l => l.StartsWith('|')).Skip(2).ToList();
        var missing = expected.Where(start => !rows.Exists(row => row.StartsWith(start, StringComparison.Ordinal)));
        var stale = rows.Where(row => !expected.Exists(start => row.StartsWith(start, StringComparison.Ordinal)));

        AssertNone($"In {Page}, under '{section}'", stale.Select(row => $"delete {row}").Concat(missing.Select(row => $"add {row}")));
    }

    private static void AssertNone(string problem, IEnumerable<string> items)
    {
        var lines = string.Join('\n', items);
        Assert.True(lines.Length == 0, $"{problem}:\n{lines}");
    }

    private sealed record AppFunction(MethodInfo Method)
    {
        public string Name => Method.GetCustomAttribute<FunctionAttribute>()!.Name;

        public string Folder => Method.DeclaringType!.Namespace!.Split('.')[2];

        public Attribute Trigger => Method.GetParameters().SelectMany(p => p.GetCustomAttributes<TriggerBindingAttribute>()).Single();

        public string Kind => Trigger.GetType().Name.Replace("TriggerAttribute", string.Empty, StringComparison.Ordinal);
    }
}
