using Baton.Core.Access;
using Baton.Core.Metadata;
using Baton.Core.Restore;
using Baton.Core.Runtime.Errors;
using Baton.Kafka;
using Baton.Node.Cluster;
using Baton.Node.Log.Channels;
using Baton.Node.Tests.Coordination.Transactions;
using Baton.Node.Tests.Harness;
using Baton.Node.Tests.Metadata;
using Microsoft.Extensions.DependencyInjection;

namespace Baton.Node.Tests.Restore;

/// <summary>Restores in a cluster of whole nodes. Topic <c>t</c> has two partitions, and the second has two messages.</summary>
public sealed class TopicRestoreTests(NodeFixture fixture) : IClassFixture<NodeFixture>, IAsyncLifetime
{
    private const string Channel = "t-1";

    private readonly VirtualProcess _time = TestMachine.NewProcess();
    private CatalogueScene _scene = null!;
    private TestPartition _first = null!;
    private RestoreTopic _restore = null!;

    private TestNode Leader => _scene.Leader;

    private MetadataState State => Leader.Services.GetRequiredService<MetadataCopy>().State;

    private ChannelTable Channels => Leader.Services.GetRequiredService<ChannelTable>();

    public async ValueTask InitializeAsync()
    {
        _scene = await CatalogueScene.StartAsync(fixture, nodes: 0);
        await _scene.AddAsync("n1", _time, ("Node:CleanupIntervalMs", "100"));
        _first = (await TestProducer.CreateTopicAsync(_scene, 2))[0];
        await Leader.AppendAsync(Channel, "one", "two");
        _restore = new RestoreTopic("t", State.Topics["t"].TopicId);
    }

    public async ValueTask DisposeAsync() => await _scene.DisposeAsync();

    [Fact]
    public async Task A_topic_replaces_the_one_that_took_its_name_and_that_one_can_be_restored_too()
    {
        await DeleteAsync();
        await WriteAsync(new CreateTopic("t"));
        await Leader.AppendAsync("t-0-g2", "new");
        await TestNode.ProblemAsync(CatalogueScene.SendAsync(Leader, _restore), ApiErrorCode.Conflict);

        await WriteAsync(new DeleteTopic("t"), _restore);
        await WriteAsync(new RestoreTopic("t", Assert.Single(await ListAsync()).TopicId, "Other"));

        await AssertContinuesAsync();
        await LedAsync("t-0-g2");
        Assert.Equal(["new"], await Leader.TextsAsync("t-0-g2"));
    }

    [Theory, Tier(Tier.Gate)]
    [InlineData(null, false, 0, 1)]
    [InlineData(null, true, 7, 2)]
    [InlineData("other", false, 0, 2)]
    public async Task A_running_producer_is_deduplicated_across_a_restore_only_if_no_other_log_has_had_the_name(
        string? newName, bool wasReplaced, int sequence, long lastLsn)
    {
        var producer = await TestProducer.IssueIdAsync(Leader);
        Assert.Null(await _first.ProduceAsync(producer, sequence: 0));
        await DeleteAsync();
        if (wasReplaced)
        {
            await WriteAsync(new CreateTopic("t"));
            await WriteAsync(new DeleteTopic("t"));
        }

        _time.Skew += TimeSpan.FromSeconds(1);
        await WriteAsync(_restore with { NewName = newName });
        await LedAsync(_first.Channel);
        _time.Skew += TimeSpan.FromSeconds(-1);

        Assert.Null(await _first.ProduceAsync(producer, sequence));
        Assert.Null(await _first.ProduceAsync(producer, sequence));

        Assert.Equal(lastLsn, _first.Led.Log.LastDurableLsn);
    }

    [Fact]
    public async Task A_retired_topic_takes_over_the_channels_that_are_still_open()
    {
        await TestNode.OkAsync<MetadataCommandsResponse>(
            CatalogueScene.SendAsync(Leader, stamp: null, Leader.Control, new RetireTopic("t", _restore.TopicId)));

        await WriteAsync(_restore);

        Assert.Equal(State.Topics["t"].TopicId, _scene.Plane.State.Channels[Channel].TopicId);
        await AssertContinuesAsync();
    }

    [Fact, Tier(Tier.Gate)]
    public async Task A_sweep_that_is_about_to_erase_the_logs_loses_to_a_restore_which_the_next_leader_completes()
    {
        await DeleteAsync();
        await SweepAsync();
        _scene.Plane.TopicCreations.IsDown = true;
        Task restoring = Task.CompletedTask;

        var erased = await SweepAsync(() =>
        {
            restoring = CatalogueScene.SendAsync(Leader, _restore);
            return Eventually.HoldsAsync(() => State.Topics.ContainsKey("t"), "the restore is written");
        });
        await _scene.AddAsync("n2");
        await _scene.LoseAsync("n1");
        _scene.Plane.TopicCreations.IsDown = false;
        await restoring.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);

        Assert.Empty(erased);
        await AssertContinuesAsync();
    }

    [Fact]
    public async Task Nothing_is_restored_once_the_sweep_has_erased_one_log()
    {
        await DeleteAsync();
        await Eventually.HoldsAsync(async () => (await SweepAsync()).Count > 0, "the log is erased");

        var problem = await TestNode.ProblemAsync(CatalogueScene.SendAsync(Leader, _restore), ApiErrorCode.Conflict);

        Assert.Contains("Wal:RetainDeletedMs", problem.Detail, StringComparison.Ordinal);
        Assert.Empty(State.Topics);
    }

    [Fact]
    public async Task Retention_counts_from_the_restore()
    {
        _time.Skew += TimeSpan.FromDays(6);
        await DeleteAsync();
        _time.Skew += TimeSpan.FromDays(6);
        await WriteAsync(_restore);
        await LedAsync(Channel);

        // Another topic shows that retention has run.
        await WriteAsync(new CreateTopic("brief", 1, 1, new Dictionary<string, string>(StringComparer.Ordinal) { ["retention.ms"] = "1" }));
        await Leader.AppendAsync("brief-0", "gone");
        _time.Skew += TimeSpan.FromDays(6);
        await Eventually.HoldsAsync(() => Channels.Find("brief-0")?.Log.StartLsn > 1, "retention has run");
        Assert.Equal(["one", "two"], await Leader.TextsAsync(Channel));

        _time.Skew += TimeSpan.FromDays(2);
        await Eventually.HoldsAsync(() => Channels.Find(Channel)?.Log.StartLsn > 2, "the restored records expire");
    }

    [Theory]
    [InlineData(true, "0:a=1 ")]
    [InlineData(false, "")]
    public async Task A_transaction_that_was_open_at_the_deletion_ends_as_its_producer_decided(bool commit, string consumed)
    {
        var producer = await new TestProducer(() => Leader).InitAsync();
        await _first.WriteAsync(await producer.BeginAsync(0), "a=1");
        await WriteAsync(new DeleteTopic("t"));
        Assert.Equal(KafkaError.None, await producer.EndAsync(commit));

        await WriteAsync(_restore);

        await LedAsync("t-0");
        await Eventually.HoldsAsync(async () => await _first.ConsumeAsync() != "|0", "the transaction has ended");
        Assert.Equal(consumed, (await _first.ConsumeAsync()).Split('|')[0]);
    }

    [Fact]
    public async Task A_deleted_topic_is_listed_to_those_who_may_describe_it_until_its_logs_expire()
    {
        var grant = new CreateAcls([TestUsers.OnTopic("ann", AclOperation.Read, "t")]);
        await WriteAsync(new DeleteTopic("t"), TestUsers.Put("ann"), TestUsers.Put("bob"), grant);

        var listed = Assert.Single(await ListAsync("ann"));
        Assert.Equal(TimeSpan.FromDays(7), listed.RestorableUntil - listed.DeletedAt);
        Assert.Empty(await ListAsync("bob"));

        _time.Skew += TimeSpan.FromDays(8);
        await Eventually.HoldsAsync(() => !State.UsesRestore, "it is forgotten");
    }

    private Task<MetadataCommandsResponse> WriteAsync(params MetadataCommand[] commands) => CatalogueScene.WriteAsync(Leader, commands);

    private async Task DeleteAsync()
    {
        await WriteAsync(new DeleteTopic("t"));
        await Eventually.HoldsAsync(() => !_scene.Plane.State.Channels.ContainsKey(Channel), "the channel has left the cluster");
        await Channels.CloseAsync(Channel, Channels.TermSeen(Channel));
    }

    private async Task<IReadOnlyList<DeletedTopicView>> ListAsync(string? user = null)
    {
        var authorization = user is null ? $"Bearer {TestNode.ClientSecret}" : TestUsers.Basic(user);
        var response = await TestNode.OkAsync<MetadataAnswer>(Leader.Client.SendAsAsync(authorization, "GET", "metadata/deleted-topics"));
        return response.DeletedTopics!;
    }

    private Task LedAsync(string channel) => Eventually.HoldsAsync(
        () => _scene.Plane.State.Channels.TryGetValue(channel, out var known) && Channels.Find(channel)?.Term == known.Term, "it is led");

    private async Task AssertContinuesAsync()
    {
        await LedAsync(Channel);
        Assert.Equal(3, (await Leader.AppendAsync(Channel, "three")).FirstLsn);
        Assert.Equal(["one", "two", "three"], await Leader.TextsAsync(Channel));
    }

    /// <summary>One sweep of <see cref="Channel"/> without retention. It asks a second time once it has read the manifest.</summary>
    private Task<IReadOnlyList<string>> SweepAsync(Func<Task>? beforeWrite = null)
    {
        var calls = 0;
        return fixture.OpenStore(_scene.Account).DiscardAsync(
            async _ =>
            {
                await (++calls == 2 && beforeWrite is not null ? beforeWrite() : Task.CompletedTask);
                return _scene.Plane.State.Channels.Keys.Append("t-0").ToHashSet(StringComparer.Ordinal);
            },
            TimeSpan.Zero,
            CancellationToken.None);
    }
}
