using System.Globalization;
using Baton.Core.Http.Messages;
using Baton.Core.Log.Channels;
using Baton.Core.Log.Producers;

namespace Baton.Core.Tests.Log.Channels;

/// <summary>Which producers a partition forgets when many write to it once.</summary>
public sealed class ProducerEvictionTests
{
    private const long Client = 7, Gateway = KafkaStamp.FirstGatewayId;
    private const int MinuteMs = 60_000;

    private static readonly ChannelLimits Limits = ChannelLimits.Default with { Producers = 10, RecentProducers = 1_500 };

    private readonly LiveChannel _channel = new(limits: Limits);

    [Theory, Tier(Tier.Gate)]
    [InlineData(null)]
    [InlineData("gw-0123456789abcdef-")]
    [InlineData("fw-0123456789abcdef-")]
    [InlineData("group-0123456789abcdef")]
    public void No_number_of_internal_ids_evicts_a_client(string? prefix)
    {
        AppendRequest[] ofClients = [Batch(Client), Named("gw-of-a-client-with-a-long-name-", 1)];
        var first = ofClients.Select(request => _channel.Append(request).Answer).ToList();
        _channel.AtMs += 60 * MinuteMs;

        for (var i = 0; i < 2_000; i++)
        {
            _channel.Append(prefix is null ? Batch(Gateway + i) : Named(prefix, i));
        }

        Assert.Equal(first, ofClients.Select(request => _channel.Append(request).Answer));
        Assert.Equal(2 + Limits.RecentProducers, _channel.Machine.ProducerLsns().Count);
    }

    [Theory]
    [InlineData(Gateway, Gateway, 1_400)]
    [InlineData(Gateway, Client, 2_000)]
    [InlineData(Client, Client, 1_400)]
    public void The_next_leader_knows_a_retry_after_five_minutes_of_other_producers(long producer, long others, int count)
    {
        var first = _channel.Append(Batch(producer)).Answer;
        _channel.AtMs += 5 * MinuteMs;

        WriteOnceEach(others + 1, count);

        Assert.Equal(first, _channel.With(_channel.Replay()).Append(Batch(producer)).Answer);
    }

    [Fact]
    public void A_connection_whose_id_was_forgotten_goes_on_with_its_next_sequence()
    {
        WriteOnceEach(Gateway, 1_400);
        _channel.AtMs += 11 * MinuteMs;
        _channel.Append(Batch(Client));
        Assert.False(_channel.Machine.KnowsProducer(new(Gateway, 0, 0)));

        var next = _channel.Append(Batch(Gateway, sequence: 1)).Answer;

        Assert.NotNull(next);
        Assert.Equal(next, _channel.Append(Batch(Gateway, sequence: 1)).Answer);
    }

    [Fact]
    public void Both_kinds_are_listed_in_the_order_of_their_writes_as_released_snapshots_have_them()
    {
        long[] producers = [Gateway, Client, Client + 1, Gateway + 1, Client + 2, Gateway + 2];
        Array.ForEach(producers, id => _channel.Append(Batch(id)));

        var snapshot = System.Text.Encoding.Latin1.GetString(_channel.Machine.EncodeSnapshot());

        var places = producers.Select(id => snapshot.LastIndexOf(FormattableString.Invariant($"K{id}"), StringComparison.Ordinal)).ToList();
        Assert.DoesNotContain(-1, places);
        Assert.Equal(places.Order(), places);
    }

    private static AppendRequest Batch(long producerId, int sequence = 0) =>
        new([]) { Kafka = new KafkaBatch(new byte[61], 1, new KafkaStamp(producerId, 0, sequence)) };

    private static AppendRequest Named(string prefix, int number) =>
        new([LiveChannel.Text("a")], new ProducerStamp(prefix + number.ToString(CultureInfo.InvariantCulture), 1));

    private void WriteOnceEach(long firstId, int count)
    {
        for (var i = 0; i < count; i++)
        {
            _channel.Append(Batch(firstId + i));
        }
    }
}
