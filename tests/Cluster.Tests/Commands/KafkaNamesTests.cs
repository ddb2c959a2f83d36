using System.CommandLine;
using System.Text.RegularExpressions;
using Baton.Cli;
using Baton.Cli.Runtime.Text;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Cluster.Tests.Kafka;
using Baton.Cluster.Tests.Log.Broadcasts;
using Baton.Core.Log.Broadcasts;
using Baton.Core.Metadata;
using Baton.Kafka.Messages;

namespace Baton.Cluster.Tests.Commands;

/// <summary>Runs every command on a pair whose topics and groups are stored under other names, and reads what it prints.</summary>
public sealed partial class KafkaNamesTests
{
    private const string Orders = "Orders", Payments = "Shop.Payments_v2", Views = "page_views", Group = "Payment.Service";

    private static readonly string LongTopic = "com.Example.".PadRight(KafkaNames.MaxLength, 't');
    private static readonly string LongGroup = "Billing.".PadRight(KafkaNames.MaxLength, 'g');
    private static readonly string[] Topics = [Orders, Payments, Views, LongTopic];
    private static readonly ClusterPlan Plan = Pair.Plan with { Nodes = 2, Settings = LogDamage.Settings };

    /// <summary>Commands that are not run here, with their subcommands, and why.</summary>
    private static readonly Dictionary<string, string> Exempt = new(StringComparer.Ordinal)
    {
        ["deploy"] = "It names no topic or group.",
        ["local"] = "It starts real processes.",
        ["login"] = "It names no topic or group. CommandTableTests has such names under a login.",
        ["logout"] = "It names only clusters.",
        ["wal"] = "It reads real storage. WalNamesTests has its names.",
    };

    private readonly HashSet<Command> _run = [];
    private readonly List<string> _leaks = [];
    private TestCluster _cluster = null!;

    [Fact]
    public Task Every_command_takes_and_shows_the_names_that_Kafka_clients_use() => TestCluster.RunAsync(Plan, async cluster =>
    {
        _cluster = cluster;
        await CreateAsync();
        await ReadAsync();
        await AdministerUsersAsync();
        await RepairAsync();
        await MoveLeadersAsync();
        await ChangeRolesAsync();
        await ImportAsync();
        await AbortTransactionAsync();
        await DeleteAsync();
        await UndoAsync();
        foreach (var region in _cluster.Regions)
        {
            await RunAsync($"timeline --all --steps --last 1000 -c {region}");
            await RunAsync($"operation --last 100 -c {region}");
            await RunAsync($"recovery --log 1000 -c {region}");
        }

        Assert.True(_leaks.Count == 0, $"These lines have stored names:\n{string.Join('\n', _leaks)}");
        Assert.Empty(NotRun(CommandLine.Root, ""));
    });

    // A hash, even one that is cut short; a later generation; the dots that stand for a "_v".
    [GeneratedRegex(@"\bk\.[a-z0-9-]*\.[a-z2-7]{2}|[0-9]-g[0-9]|_\.v", RegexOptions.None, Timeout.Infinite)]
    private static partial Regex StoredName();

    // An operator pastes it into an undelete.
    [GeneratedRegex(@"\S+/[0-9-]+\.seg", RegexOptions.None, Timeout.Infinite)]
    private static partial Regex BlobPath();

    private static string ChannelOf(string topic) => PartitionChannels.NameOf(KafkaNames.TopicOf(topic), 0, generation: 1);

    private IEnumerable<string> NotRun(Command parent, string prefix) => parent.Subcommands
        .Where(command => !Exempt.ContainsKey(prefix + command.Name))
        .SelectMany(command => NotRun(command, $"{prefix}{command.Name} ")
            .Concat(command.Action is null || _run.Contains(command) ? [] : [prefix + command.Name]));

    private async Task CreateAsync()
    {
        await RunAsync($"connect {_cluster.Operator.SaveSecrets(_cluster.A)} --url {_cluster.A.ControlPlaneUrl} "
            + $"--gateway http://{_cluster.A.Address}");
        await RunAsync("clusters --use a");
        await RunAsync("create a-ch0 --copies 2");
        await RunAsync("attach b --yes");
        foreach (var topic in Topics)
        {
            await RunAsync($"topics create {topic} --partitions 1 --replication-factor 2", shows: topic);
        }

        await RunAsync("status");
        using var client = await _cluster.ConnectAsync(_cluster.A);
        foreach (var topic in Topics)
        {
            await _cluster.A.Client.AppendAsync($"{topic}-0", "first");
            await _cluster.A.Client.AppendAsync($"{topic}-0", "second");
            await RunAsync($"topics produce {topic} third", shows: topic);
            foreach (var group in new[] { Group, LongGroup })
            {
                var commit = new OffsetCommitRequest(group, -1, "", null, -1, [new(topic, [new(0, 1)])]);
                await _cluster.EventuallyAsync($"{group} has committed", async () => await client.ErrorsAsync(commit) is []);
            }
        }
    }

    private async Task ReadAsync()
    {
        var status = await RunAsync("status --all");
        Every.Item(Topics, topic => Assert.Contains(" 2 of 2 ", status.Row($"{topic}-0 "), StringComparison.Ordinal));
        await RunAsync("topics", shows: LongTopic);
        await RunAsync("topics list", shows: LongTopic);
        await RunAsync($"topics describe {LongTopic}", shows: LongTopic);
        await RunAsync($"topics {Payments}", shows: "2 of 2");
        await RunAsync($"topics alter {Orders} --config retention.ms=86400000", shows: Orders);
        await RunAsync("groups", shows: LongGroup);
        await RunAsync("groups list", shows: LongGroup);
        await RunAsync($"groups describe {LongGroup}", shows: Payments);
        await RunAsync($"groups {Group}", shows: LongTopic);
        await RunAsync($"groups reset {LongGroup} --to-earliest --yes", shows: LongTopic);
        await RunAsync($"topics tail {Payments}", shows: "second");
        await RunAsync("recovery", shows: $"{LongTopic}-0");
        await RunAsync("verify b", shows: "4 topics");
        await RunAsync("doctor", 1, "sends keys in plain text");
        await RunAsync("drill --region --kafka-tls false");
        await RunAsync("queues");
        await RunAsync("completion bash");
    }

    private async Task UndoAsync()
    {
        const string Table = "Shop.Accounts_v1";
        await RunAsync($"topics create {Table} --partitions 1 --replication-factor 2");
        await RunAsync($"topics produce {Table} first");
        var at = TimeText.Exact(_cluster.Test.GetUtcNow());
        await RunAsync($"groups alter {Group} --config consumer.session.timeout.ms=50000", shows: Group);
        await RunAsync($"topics restore {Table} --at {at} --replace --dry-run", shows: Table);
        await RunAsync($"topics restore {Table} --at {at} --replace --yes", shows: Table);
        await RunAsync($"topics erase {Table} --yes", shows: Table);
    }

    private async Task AdministerUsersAsync()
    {
        await RunAsync("users add ann");
        await RunAsync($"users grant ann --read --topic {LongTopic} --group {Group}", shows: LongTopic);
        await RunAsync("users show ann", shows: Group);
        await RunAsync("users");
        await RunAsync("users quota ann --produce 1MiB");
        await RunAsync("users quotas");
        await RunAsync("users list");
        await RunAsync("users rotate ann");
        await RunAsync($"users revoke ann --read --group {Group}", shows: Group);
        await RunAsync("users remove ann --yes");
    }

    private async Task RepairAsync()
    {
        await _cluster.FlushJournalsAsync();
        _cluster.DamageMessage(ChannelOf(Orders), "second");
        await RunAsync("repair --dry-run", 1, $"{Orders}-0 is damaged");
        await RunAsync("status", 1, $"{Orders}-0");
        await RunAsync($"repair {Orders}-0 --yes", shows: "restores offset 1");
        await RunAsync("status");
    }

    private async Task MoveLeadersAsync()
    {
        var channel = await _cluster.A.Client.ChannelAsync(ChannelOf(Payments));
        var (leader, follower) = (channel.Leader, channel.Replicas[0].NodeId);
        await RunAsync($"move {Payments}-0 {follower}", shows: "Done in");
        await RunAsync($"move {LongTopic}-0 a-node9", 1);
        await RunAsync($"move {Orders} {leader}", 1, $"such as {Orders}-0");
        await RunAsync("status");
        await RunAsync($"recovery --partition {Payments}-0 --rebuild {leader}");
        await RunAsync("status");
        await RunAsync($"drill {follower} --dry-run");
        await RunAsync($"drill {follower} --partition {Payments}-0 --seconds 4 --yes", shows: $"clients write to {Payments}-0");
        await RunAsync("pause --for 1h --reason test");
        await RunAsync($"failover {follower}", shows: $"{Payments}-0  {leader}");
        await RunAsync("resume");
        await RunAsync("status");
        await RunAsync($"drain {leader} --keep");
        await RunAsync($"drain {leader} --undo");
        await RunAsync("rebalance --dry-run");
        await RunAsync("rebalance");
    }

    private async Task ChangeRolesAsync()
    {
        await RunAsync("status");
        await RunAsync("rpo 0 --yes");
        await RunAsync($"witness set {_cluster.WitnessUrl} --yes");
        await RunAsync("witness");
        await RunAsync("witness remove --yes");
        await RunAsync("rpo off --yes");
        await RunAsync("confirm-primary --yes");
        await RunAsync("switchover b --dry-run");
        await RunAsync("switchover b --yes");
        await RunAsync("status -c b");

        // Cluster b is lost with a record that a lacks.
        await RunAsync("verify a b");
        _cluster.A.KillForNow();
        await _cluster.B.Client.AppendAsync($"{Orders}-0", "only on b");
        await RunAsync("status -c b", 1);
        _cluster.B.KillForNow();
        await _cluster.A.StartAsync();
        await RunAsync("promote --dry-run --primary-timeout 1");
        await RunAsync("promote --yes --primary-timeout 1", shows: LongTopic);
        await _cluster.B.StartAsync();
        await RunAsync("salvage -c b", 1, "--records prints them");
        await RunAsync("verify a b", 1, Orders);
        await RunAsync("attach b --yes");
        await RunAsync("detach --yes");
        await RunAsync("detach --yes -c b");
    }

    private async Task ImportAsync()
    {
        const string Moved = "Legacy.Orders";
        var source = $"--include {Moved} {Import.Move.OptionFor(_cluster, _cluster.B)}";
        await RunAsync($"topics create {Moved} --partitions 1 --replication-factor 2 -c b");
        await RunAsync($"topics produce {Moved} first -c b");
        await RunAsync($"import --dry-run {source}", shows: Moved);
        await RunAsync($"import --once {source}");
        await RunAsync($"users grant role:mover --read --topic {Moved} -c b");
        await RunAsync($"import acls --dry-run {source}", exitCode: 1, shows: Moved);
        await RunAsync($"import quotas --dry-run {source}");
        await RunAsync("import abort --dry-run", shows: Moved);
        await RunAsync($"import verify {source}", shows: Moved);
        await RunAsync($"import cutover --yes --quiet-time 1 {source}", shows: Moved);
    }

    private async Task AbortTransactionAsync()
    {
        var open = await _cluster.A.Client.BeginAsync($"{Payments}-0", "open");
        await RunAsync("transactions", shows: $"{Payments}-0");
        await RunAsync("transactions list", shows: $"{Payments}-0");
        await RunAsync($"transactions abort {open} --yes", shows: $"{Payments}-0");
    }

    private async Task DeleteAsync()
    {
        var broadcast = (await _cluster.A.BroadcastAsync(new BroadcastMessage("note", [$"{ChannelOf(Orders)}_v1"], [], [1]))).Value;
        await RunAsync($"broadcasts {broadcast.BroadcastId}", shows: $"{Orders}-0_v1");
        await RunAsync($"groups delete-offsets {Group} --topic {Orders} --yes", shows: Orders);
        await RunAsync($"groups delete {Group} --yes", shows: Group);
        await RunAsync($"topics delete {Orders} --yes", shows: Orders);
        await RunAsync($"topics create {Orders} --partitions 1", shows: Orders);
        await RunAsync("topics --deleted", shows: Orders);
        await RunAsync("status");
        await RunAsync($"topics restore {Orders} --as {Orders}.Old", shows: $"{Orders}.Old");
        await RunAsync("status --all", shows: $"{Orders}.Old-0");
    }

    /// <summary>Repeats a command until it has that result, since the cluster may still be busy with the command before.</summary>
    private async Task<CommandResult> RunAsync(string line, int exitCode = 0, string shows = "")
    {
        _run.Add(CommandLine.Root.Parse(line.Split(' ')).CommandResult.Command);
        var deadline = _cluster.Now + TimeSpan.FromMinutes(2);
        var result = await _cluster.Operator.RunAsync(line);
        while (result.ExitCode != exitCode || !result.Output.Contains(shows, StringComparison.Ordinal))
        {
            Assert.True(
                _cluster.Now < deadline,
                $"Expected exit code {exitCode} and \"{shows}\" of `baton {line}`, but got {result.ExitCode}:\n{result.Output}");
            await _cluster.AdvanceAsync(TimeSpan.FromSeconds(1));
            result = await _cluster.Operator.RunAsync(line);
        }

        var leaks = result.Output.Split('\n').Where(row => StoredName().IsMatch(BlobPath().Replace(row, "")));
        _leaks.AddRange(leaks.Select(row => $"baton {line}: {row}"));
        return result;
    }
}
