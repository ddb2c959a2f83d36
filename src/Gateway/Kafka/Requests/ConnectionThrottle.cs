using System.IO.Pipelines;
using Baton.Core.Access;
using Baton.Gateway.Access.Quotas;
using Baton.Gateway.Kafka.Connections;
using Baton.Kafka;
using Baton.Kafka.Messages;

namespace Baton.Gateway.Kafka.Requests;

/// <summary>
/// Applies quotas to one connection as Kafka's broker does (KIP-219). A Produce over the quota is written, and a fetch over it returns no
/// records and is not counted. The response leaves at once with a throttle time, for which the connection is muted. That is the only wait.
/// It comes before a request is read, so it holds no memory, and counts towards neither the request's timeout nor an overload.
/// <para>
/// Kafka counts a Produce after the write. Here it counts before the read, because a connection has many requests in flight. Kafka also
/// reads a throttled fetch and drops the records, but here a read would cost a call to the leader. A gateway's restart forgets every
/// excess.
/// </para>
/// </summary>
internal sealed class ConnectionThrottle(Throttles throttles, KafkaClient client, TimeProvider time) : IDisposable
{
    /// <summary>
    /// A consumer may exceed the quota by this part of the time for which it has been throttled. So the one that has waited longest is told
    /// to return first, without a queue. The price is up to 2% more than the quota.
    /// </summary>
    private const double Seniority = 0.02;

    /// <summary>Below the usual heartbeat interval: kafkajs sends heartbeats only between fetches.</summary>
    private static readonly TimeSpan MaxFetchThrottle = TimeSpan.FromSeconds(2);

    private readonly Lock _lock = new();
    private volatile Mute? _mute;
    private bool _hasProduced;
    private bool _sendsWithoutAcks;
    private volatile bool _delaysWriteWithoutAcks;

    /// <summary>Since when its fetches have been throttled; null if the last one was not. Fetches run one at a time.</summary>
    private TimeSpan? _throttledSince;

    /// <summary>The bytes of the records that its last read found.</summary>
    private int _foundBytes;

    /// <summary>Negative once the last throttle time is over; null if there was none.</summary>
    public TimeSpan? MuteLeft => _mute is { } mute ? mute.Until - Now : null;

    /// <summary>An unread request of a producer with <c>acks=0</c> waits for the mute. Closing the connection would lose it.</summary>
    public bool DelaysWriteWithoutAcks => _delaysWriteWithoutAcks;

    private TimeSpan Now => time.GetElapsedTime(client.ConnectedAt);

    /// <summary>Waits until the request whose length was just read may be read itself, and counts it if it is a Produce.</summary>
    /// <exception cref="OperationCanceledException">The client has gone, or <paramref name="ct"/> is cancelled.</exception>
    public ValueTask AdmitAsync(PipeReader input, int length, CancellationToken gone, CancellationToken ct) =>
        throttles.HasQuotas ? WaitAsync(input, length, gone, ct) : ValueTask.CompletedTask;

    /// <summary>Gives the response to a Produce what is left of the throttle time. A client that would oversleep is only muted.</summary>
    public ProduceResponse? Complete(ProduceResponse? response, bool isTransactional) =>
        response is not null && !(isTransactional && client.Has(Quirks.OversleepsThrottle)) && ProducerMute() is var (_, left)
            ? response with { ThrottleMs = (int)Math.Ceiling(left.TotalMilliseconds) }
            : response;

    /// <summary>Runs a fetch if its quota allows that.</summary>
    public async Task<FetchResponse> FetchAsync(FetchRequest request, KafkaCall call, Func<FetchRequest, Task<FetchResponse>> fetchAsync)
    {
        var asker = ClientOf(Quota.Consume, call.Header.ClientId);
        if (throttles.Find(asker) is not { } usage)
        {
            _throttledSince = null;
            return await fetchAsync(request);
        }

        // Throttled consumers return at almost the same time. Unless the first counts its bytes in advance, all read, and one keeps them.
        var (waited, reserved) = _throttledSince is { } since ? (Now - since, _foundBytes) : (TimeSpan.Zero, 0);
        var tolerance = (waited < QuotaUsage.MaxDelay ? waited : QuotaUsage.MaxDelay) * Seniority;
        if (usage.TryRecord(reserved, tolerance) is { } delay)
        {
            // kafka-go reconnects after this, as at Kafka. It would accept only a watermark at its own offset, and that would tell
            // other clients that they have read everything.
            return new FetchResponse(ThrottleFetch(asker, usage, delay), KafkaError.None, 0, []);
        }

        // A long wait means many consumers. Smaller responses then let each of them have one sooner.
        if (Math.Max(1, usage.Quota.BytesPerSecond.GetValueOrDefault() / (1 + waited.TotalSeconds)) is var most && most < request.MaxBytes)
        {
            (request, call.IsCutByQuota) = (request with { MaxBytes = (int)most }, true);
        }

        FetchResponse response;
        try
        {
            response = await fetchAsync(request);
        }
        finally
        {
            usage.Record(-reserved);
        }

        _foundBytes = response.Topics.Sum(topic => topic.Partitions.Sum(partition => partition.Records.Length));
        if (_foundBytes <= 2L * reserved)
        {
            usage.Record(_foundBytes);
        }
        else if (usage.TryRecord(_foundBytes, tolerance) is { } over)
        {
            return response with { ThrottleMs = ThrottleFetch(asker, usage, over), Topics = [.. response.Topics.Select(WithoutRecords)] };
        }

        _throttledSince = null;
        return response;
    }

    /// <summary>Leaves a producer's throttle time to the next new connection, so that reconnecting gains nothing.</summary>
    public void Dispose()
    {
        if (ProducerMute() is var (usage, left))
        {
            usage.Abandon(left);
        }
    }

    private static FetchedTopic WithoutRecords(FetchedTopic topic) =>
        topic with { Partitions = [.. topic.Partitions.Select(partition => partition with { Records = default })] };

    private async ValueTask WaitAsync(PipeReader input, int length, CancellationToken gone, CancellationToken ct)
    {
        var start = await RequestStart.PeekAsync(input, length, time, ct);
        var asker = ClientOf(Quota.Produce, start.ClientId);
        _sendsWithoutAcks |= start.HasNoAcks;
        if (start.IsProduce && !_hasProduced && throttles.Find(asker) is { } shared && shared.TakeAbandoned() is { } inherited)
        {
            MuteFor(asker, shared, inherited);
        }

        _hasProduced |= start.IsProduce;
        _delaysWriteWithoutAcks = _sendsWithoutAcks;
        while (_mute is { } mute && mute.Until - Now is { TotalMilliseconds: >= 1 } left && UsageOf(mute) is not null)
        {
            await Task.Delay(left < Throttles.CheckInterval ? left : Throttles.CheckInterval, time, ct);

            // A producer with acks=0 may close as soon as it has sent.
            if (!_sendsWithoutAcks && (gone.IsCancellationRequested || TcpState.IsClosedByPeer(client.Socket)))
            {
                throw new OperationCanceledException();
            }
        }

        _delaysWriteWithoutAcks = false;

        // Before the write, so that the requests that a client has sent ahead wait too.
        if (start.IsProduce && throttles.Find(asker) is { } usage && usage.Record(length) is { Ticks: > 0 } delay)
        {
            MuteFor(asker, usage, delay);
            throttles.Report(asker, usage, delay);
        }
    }

    private QuotaClient ClientOf(string key, string? clientId) => new(key, Quota.UserOf(client.Login.Identity.Principal), clientId ?? "");

    /// <summary>Null if the quota has changed, which ends the mute.</summary>
    private QuotaUsage? UsageOf(Mute mute) => throttles.Find(mute.Asker) is { } usage && usage.Quota == mute.Quota ? usage : null;

    private (QuotaUsage Usage, TimeSpan Left)? ProducerMute() =>
        _mute is { Asker.Key: Quota.Produce } mute && mute.Until - Now is { Ticks: > 0 } left && UsageOf(mute) is { } usage
            ? (usage, left)
            : null;

    /// <summary>Returns the throttle time in milliseconds.</summary>
    private int ThrottleFetch(QuotaClient asker, QuotaUsage usage, TimeSpan delay)
    {
        delay = delay < MaxFetchThrottle ? delay : MaxFetchThrottle;
        _throttledSince ??= Now;
        MuteFor(asker, usage, delay);
        throttles.Report(asker, usage, delay);
        return (int)delay.TotalMilliseconds;
    }

    // A fetch may end after a later Produce has muted the connection for longer.
    private void MuteFor(QuotaClient asker, QuotaUsage usage, TimeSpan delay)
    {
        lock (_lock)
        {
            if (_mute is not { } mute || mute.Until < Now + delay || UsageOf(mute) is null)
            {
                _mute = new Mute(asker, usage.Quota, Now + delay);
            }
        }
    }

    private sealed record Mute(QuotaClient Asker, Quota Quota, TimeSpan Until);
}
