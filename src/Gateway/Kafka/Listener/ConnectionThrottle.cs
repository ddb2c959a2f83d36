using System.IO.Pipelines;
using Baton.Core.Users;
using Baton.Gateway.Kafka.Connections;
using Baton.Gateway.Quotas;
using Baton.Kafka;
using Baton.Kafka.Messages;

namespace Baton.Gateway.Kafka.Listener;

/// <summary>
/// Applies quotas to one connection. A response over the quota leaves at once with a throttle time, for which the connection is muted
/// (KIP-219). Muting alone would give every new connection a free request, so a Produce also waits for its bucket. All waits come before a
/// request is read: they hold no memory, and count towards neither its timeout nor an overload.
/// </summary>
internal sealed class ConnectionThrottle(Throttles throttles, KafkaClient client, TimeProvider time)
{
    private volatile Mute? _mute;
    private bool _sendsWithoutAcks;

    /// <summary>The records that the last fetch found, if it was throttled. The next one waits to pay for as many in advance.</summary>
    private int _wantedBytes;
    private int _prepaidBytes;

    /// <summary>Negative once the last throttle time is over; null if there was none.</summary>
    public TimeSpan? MuteLeft => _mute is { } mute ? mute.Until - Now : null;

    private TimeSpan Now => time.GetElapsedTime(client.ConnectedAt);

    /// <summary>Waits until the request whose length was just read may be read itself.</summary>
    /// <exception cref="OperationCanceledException">The client has gone, or <paramref name="ct"/> is cancelled.</exception>
    /// <exception cref="KafkaFormatException">It has waited for <see cref="TokenBucket.MaxDelay"/>.</exception>
    public ValueTask AdmitAsync(PipeReader input, int length, CancellationToken gone, CancellationToken ct) =>
        throttles.HasQuotas ? WaitAsync(input, length, gone, ct) : ValueTask.CompletedTask;

    /// <summary>Gives the response to a Produce its throttle time.</summary>
    public ProduceResponse? Complete(ProduceResponse? response, KafkaCall call) =>
        Throttle(ClientOf(Quota.Produce, call.Header.ClientId)) is > 0 and var throttleMs && response is not null
            ? response with { ThrottleMs = throttleMs }
            : response;

    /// <summary>Runs a fetch within its quota. As in Kafka, one that ends over the quota returns no records.</summary>
    public async Task<FetchResponse> FetchAsync(FetchRequest request, KafkaCall call, Func<FetchRequest, Task<object?>> fetchAsync)
    {
        var (asker, prepaid) = (ClientOf(Quota.Consume, call.Header.ClientId), Interlocked.Exchange(ref _prepaidBytes, 0));
        if (throttles.Find(asker)?.ShareBytes is { } share && share < request.MaxBytes)
        {
            (request, call.IsCutByQuota) = (request with { MaxBytes = share }, true);
        }

        var response = (FetchResponse)(await fetchAsync(request))!;
        if (throttles.Find(asker) is not { } bucket)
        {
            return response;
        }

        // A fetch that has waited for its turn keeps it, unless it has paid for much less than it found.
        var bytes = response.Topics.Sum(topic => topic.Partitions.Sum(partition => partition.Records.Length));
        var isPaid = bytes <= 2L * prepaid;
        bucket.Charge((isPaid ? bytes : 0) - prepaid);
        var passes = isPaid || bucket.TryCharge(bytes);
        var throttleMs = Throttle(asker);
        Volatile.Write(ref _wantedBytes, throttleMs > 0 || !passes ? bytes : 0);
        return response with { ThrottleMs = throttleMs, Topics = passes ? response.Topics : [.. response.Topics.Select(WithoutRecords)] };
    }

    private static FetchedTopic WithoutRecords(FetchedTopic topic) =>
        topic with { Partitions = [.. topic.Partitions.Select(partition => partition with { Records = default })] };

    private async ValueTask WaitAsync(PipeReader input, int length, CancellationToken gone, CancellationToken ct)
    {
        var (start, began) = (await RequestStart.PeekAsync(input, length, time, ct), Now);
        _sendsWithoutAcks |= start.HasNoAcks;
        while (_mute is { } mute && mute.Until - Now is { TotalMilliseconds: >= 1 } left && throttles.Find(mute.Asker)?.Quota == mute.Quota)
        {
            await Task.Delay(left < Throttles.CheckInterval ? left : Throttles.CheckInterval, time, ct);
            Check();
        }

        var asker = ClientOf(start.QuotaKey ?? "", start.ClientId);
        if (start.QuotaKey is null || throttles.Find(asker) is not { } bucket)
        {
            return;
        }

        if (asker.Key == Quota.Produce)
        {
            await throttles.ChargeAsync(asker, length, Check, ct);
            MuteFor(asker, bucket);
        }
        else if (Interlocked.Exchange(ref _wantedBytes, 0) is > 0 and var wanted)
        {
            await throttles.ChargeAsync(asker, wanted, Check, ct);
            Interlocked.Add(ref _prepaidBytes, wanted);
        }

        void Check()
        {
            // A producer with acks=0 may close as soon as it has sent.
            if (!_sendsWithoutAcks && (gone.IsCancellationRequested || TcpState.IsClosedByPeer(client.Socket)))
            {
                throw new OperationCanceledException();
            }

            if (Now - began > TokenBucket.MaxDelay)
            {
                throw new KafkaFormatException(
                    KafkaError.ThrottlingQuotaExceeded, $"a request has waited {TokenBucket.MaxDelay.TotalMinutes} minutes for its quota");
            }
        }
    }

    private QuotaClient ClientOf(string key, string? clientId) => new(key, Quota.UserOf(client.Login.Identity.Principal), clientId ?? "");

    /// <summary>The throttle time of a response, in milliseconds.</summary>
    private int Throttle(QuotaClient asker)
    {
        if (throttles.Find(asker) is not { } bucket || MuteFor(asker, bucket) is not { Ticks: > 0 } delay)
        {
            return 0;
        }

        throttles.Report(asker, bucket, delay);
        return (int)delay.TotalMilliseconds;
    }

    private TimeSpan MuteFor(QuotaClient asker, TokenBucket bucket)
    {
        var delay = bucket.Delay;
        if (delay > TimeSpan.Zero)
        {
            _mute = new Mute(asker, bucket.Quota, Now + delay);
        }

        return delay;
    }

    /// <summary>It ends early if its quota changes.</summary>
    private sealed record Mute(QuotaClient Asker, Quota Quota, TimeSpan Until);
}
