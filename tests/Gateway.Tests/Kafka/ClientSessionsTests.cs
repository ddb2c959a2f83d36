using Baton.Core.Access;
using Baton.Core.Runtime;
using Baton.Gateway.Kafka.Fetch;
using Baton.Kafka;
using Baton.Kafka.Messages;
using Microsoft.Extensions.Time.Testing;

namespace Baton.Gateway.Tests.Kafka;

public sealed class ClientSessionsTests
{
    private readonly FakeTimeProvider _time = new();
    private readonly ClientSessions _sessions;

    public ClientSessionsTests() => _sessions = new(_time, IdSource.Secure);

    [Fact]
    public async Task A_session_accepts_only_its_next_epoch_its_kind_of_topic_and_its_user_until_it_is_closed()
    {
        var id = await OpenAsync(1);
        await FetchAsync(id, -1, user: "other");

        Assert.Equal(KafkaError.InvalidFetchSessionEpoch, (await FetchAsync(id, 2)).Error);
        Assert.Equal(KafkaError.FetchSessionTopicIdError, (await FetchAsync(id, 1, version: 13)).Error);
        Assert.Equal(KafkaError.FetchSessionIdNotFound, (await FetchAsync(id, 1, user: "other")).Error);
        Assert.Equal(id, (await FetchAsync(id, 1)).SessionId);
        Assert.Equal(0, (await FetchAsync(id, -1, partitions: 1)).SessionId);
        Assert.Equal(KafkaError.FetchSessionIdNotFound, (await FetchAsync(id, 2)).Error);
        Assert.Equal(0, (await FetchAsync(0, 0, partitions: 1, version: 6)).SessionId);
    }

    [Fact]
    public async Task A_fetch_that_a_later_epoch_has_overtaken_is_rejected()
    {
        var (id, held) = (await OpenAsync(1), new TaskCompletionSource());
        var overtaken = FetchAsync(id, 1, after: held.Task);
        await FetchAsync(id, 2);
        held.SetResult();

        Assert.Equal(KafkaError.InvalidFetchSessionEpoch, (await overtaken).Error);
    }

    [Fact]
    public async Task Partitions_take_turns_at_a_response_that_has_room_for_one()
    {
        var id = await OpenAsync(3);
        for (var epoch = 1; epoch <= 6; epoch++)
        {
            Assert.Equal((epoch - 1) % 3, Assert.Single((await FetchAsync(id, epoch)).Topics[0].Partitions).Index);
        }
    }

    [Fact]
    public async Task A_full_cache_evicts_an_unused_session_and_then_an_old_one_with_fewer_partitions()
    {
        var ids = await Task.WhenAll(Enumerable.Range(0, ClientSessions.MaxSessions).Select(_ => OpenAsync(1)));
        Assert.Equal(0, await OpenAsync(2));
        _time.Advance(TimeSpan.FromMinutes(3));
        await Task.WhenAll(ids[1..].Select(id => FetchAsync(id, 1)));

        Assert.NotEqual(0, await OpenAsync(1));
        Assert.Equal(KafkaError.FetchSessionIdNotFound, (await FetchAsync(ids[0], 1)).Error);
        Assert.Equal(0, await OpenAsync(1));
        Assert.NotEqual(0, await OpenAsync(2));
    }

    [Fact]
    public async Task A_session_that_outgrows_the_cache_ends()
    {
        var grown = await FetchAsync(await OpenAsync(1), 1, ClientSessions.MaxPartitions + 1);

        Assert.Equal(KafkaError.FetchSessionIdNotFound, grown.Error);
    }

    private async Task<int> OpenAsync(int partitions) => (await FetchAsync(0, 0, partitions)).SessionId;

    // Only the first partition gets records.
    private Task<FetchResponse> FetchAsync(int id, int epoch, int partitions = 0, short version = 12, string user = "u", Task? after = null)
    {
        var topic = new FetchTopic("t", [.. Enumerable.Range(0, partitions).Select(p => new FetchPartition(p, -1, 0, -1, -1, 1))]);
        return _sessions.HandleAsync(new(-1, 0, 1, 1, 0, id, epoch, [topic], [], ""), version, new(PrincipalKind.User, user), async full =>
        {
            await (after ?? Task.CompletedTask);
            var fetched = full.Topics[0].Partitions
                .Select((p, i) => new FetchedPartition(p.Index, KafkaError.None, 9, 9, 0, [], -1, new byte[i == 0 ? 1 : 0]));
            return new FetchResponse(0, KafkaError.None, 0, [new("t", Guid.Empty, [.. fetched])]);
        });
    }
}
