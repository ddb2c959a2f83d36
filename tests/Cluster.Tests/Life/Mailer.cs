using Baton.Cli.Runtime.Text;
using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Runtime;

namespace Baton.Cluster.Tests.Life;

/// <summary>
/// A <see cref="DefaultGroup"/> that is killed and started again all through a life. After each audit its topic is grown or restored, or
/// that restore is undone. It must never miss a message that the topic still has.
/// </summary>
internal sealed class Mailer(TestCluster cluster, Ledger ledger, bool restores)
{
    public const string Topic = "mail";

    private const int MaxAudits = 6, MinRunSeconds = 4, MaxRunSeconds = 12;

    private readonly DefaultGroup _group = new("mailer", Topic);
    private readonly Random _random = cluster.Streams.Next("mailer");
    private KafkaClient? _running;
    private bool _isAudited;
    private string _lastAuditAt = "";
    private int _audits;

    /// <summary>Call it before <c>baton verify</c>, so that no later promotion may lose a restore.</summary>
    public async Task AuditAndChangeAsync(Region primary)
    {
        _isAudited = true;
        _running?.Process.Kill();
        var client = new KafkaClient(cluster, "mailer", new ClientOptions { PinnedTo = primary });
        if (_audits++ == 0)
        {
            await new AdminClient(client).CreateTopicAsync(Topic, 1);

            // Until a gateway knows a partition's leader, it gives an end that an empty partition never reaches.
            await _group.FeedAsync(client);
            await _group.BeginAsync(client);
            cluster.Clock.Watch(RestartAsync());
        }
        else if (await _group.FindMissedAsync(client) is [_, ..] missed)
        {
            throw new ViolationException(Promise.GroupsSkipNothing, $"at {primary}, the mailer has missed {string.Join(", ", missed)}");
        }

        if (_audits <= MaxAudits)
        {
            await ChangeAsync(primary, client);
        }

        client.Process.Kill();
        _isAudited = false;
    }

    private async Task ChangeAsync(Region primary, KafkaClient client)
    {
        if (restores && _audits % 2 == 0)
        {
            await cluster.Operator.InsistAsync($"topics restore {Topic} --at {_lastAuditAt} --replace --yes -c {primary}");
            if (_audits % 4 == 0)
            {
                await _group.FeedAsync(client);
                await _group.RunAsync(client, leaves: true);
                var rows = (await cluster.Operator.InsistAsync($"topics restore --list -c {primary}")).Split('\n');
                var id = rows.Last(row => row.Contains(Topic, StringComparison.Ordinal)).Trim().Split(' ')[0];
                await cluster.Operator.InsistAsync($"topics restore --undo {id} --yes -c {primary}");
            }
        }
        else
        {
            // A secondary dates a commit by its arrival.
            await cluster.AdvanceAsync(TimeSpan.FromSeconds(restores ? 2 : 0));
            _lastAuditAt = TimeText.Exact(cluster.Test.GetUtcNow());
            await cluster.AdvanceAsync(TimeSpan.FromMilliseconds(10));
            await _group.GrowAsync(client);
        }

        await _group.FeedAsync(client);
    }

    private async Task RestartAsync()
    {
        while (cluster.Test.IsAlive)
        {
            await cluster.AdvanceAsync(TimeSpan.FromSeconds(_random.Next(MinRunSeconds, MaxRunSeconds)));
            _running?.Process.Kill();
            if (!_isAudited)
            {
                _running = new KafkaClient(cluster, "mailer", new ClientOptions { PointedAt = () => ledger.Acknowledging });
                cluster.Clock.Watch(RunAsync(_running, consumes: _random.Next(3) > 0));
            }
        }
    }

    private async Task RunAsync(KafkaClient client, bool consumes)
    {
        try
        {
            await _group.FeedAsync(client);
            await (consumes ? _group.RunAsync(client, leaves: client.Random.Next(2) == 0) : Task.CompletedTask);
        }
        catch (IOException e)
        {
            cluster.Log.Write(client.Name, $"stops until its next start: {e.Message}");
        }
    }
}
