using System.Net;
using System.Threading.Channels;
using Baton.Core.Runtime;
using Baton.Core.Runtime.Errors;
using Baton.Edge.Bodies;
using Baton.Edge.Limits;
using Baton.Edge.Listeners;
using Baton.Gateway.Access.Login;
using Baton.Gateway.Access.Quotas;
using Baton.Gateway.Kafka.Connections;
using Baton.Gateway.Kafka.Requests;
using Baton.Gateway.Monitoring.Metrics;
using Baton.Kafka;
using Baton.Kafka.Messages;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Options;

namespace Baton.Gateway.Kafka.Listener;

/// <summary>
/// Connections of Kafka's clients. The requests of one take effect in the order sent (<see cref="RequestOrder"/>), and their responses
/// leave in that order. A request that cannot be read ends its connection, behind the responses to those before it.
/// </summary>
internal sealed partial class KafkaConnections(
    ApiRegistry apis,
    ResponseWriter responses,
    LoginSecrets secrets,
    OpenConnections open,
    BodyBudget budget,
    Throttles throttles,
    GatewayMetrics metrics,
    LimitMonitor limits,
    IOptions<KafkaSettings> settings,
    TimeProvider time,
    IdSource ids,
    ILogger<KafkaConnections> log) : ConnectionHandler
{
    /// <summary>Requests of one connection that are worked on together; librdkafka sends as many as it is let.</summary>
    private const int MaxUnderWay = 512;

    /// <summary>
    /// Their bytes, above which the connection is not read on. More would only wait here instead of at the client, in the room of others.
    /// </summary>
    private const int MaxBytesUnderWay = 16 * 1024 * 1024;

    /// <summary>
    /// For responses in flight when a password is revoked, such as to the request that replaced it. No request starts meanwhile, and a
    /// fetch returns nothing.
    /// </summary>
    private static readonly TimeSpan RevocationGrace = TimeSpan.FromSeconds(1);

    /// <summary>A response with the correlation id -1, and no body. In the queue of responses, null stands for it.</summary>
    private static readonly ReadOnlyMemory<byte>[] KeepAlive = [new byte[] { 0xff, 0xff, 0xff, 0xff }];

    public override async Task OnConnectedAsync(ConnectionContext connection)
    {
        var host = (connection.RemoteEndPoint as IPEndPoint)?.Address.ToString() ?? "";
        var slot = connection.Features.GetRequiredFeature<IConnectionSlot>();
        using var client = new KafkaClient(host, secrets.NewClient(), ids)
        {
            ConnectedAt = time.GetTimestamp(),
            Socket = connection.Features.Get<IConnectionSocketFeature>()?.Socket,
            Slot = slot,
            UsesPairName = connection.Features.Get<PairListener>() is not null,
        };
        if (!open.TryAdd(client, connection))
        {
            return;
        }

        try
        {
            var maxIdle = TimeSpan.FromMilliseconds(settings.Value.MaxIdleMs);
            using var throttle = new ConnectionThrottle(throttles, client, time);
            var underWay = Channel.CreateBounded<Task<KafkaCall>?>(MaxUnderWay);
            using var activity = new ConnectionActivity(
                client.Login, slot, throttle, maxIdle, time, TryKeepAlive, () => CloseIdle(client), () => ResetOverdue(connection, client));
            await ServeAsync(connection, underWay, client, activity, throttle);

            bool TryKeepAlive() => client.Has(Quirks.ReportsIdleClose) && underWay.Writer.TryWrite(null);
        }
        finally
        {
            open.Remove(client);
        }
    }

    // In order, and not by a reset: clients then connect again when they need to.
    private void CloseIdle(KafkaClient client)
    {
        LogIdle(log, client.Host, settings.Value.MaxIdleMs);
        metrics.KafkaIdleTimeout();
        client.Close();
    }

    // An orderly close would wait for the response.
    private void ResetOverdue(ConnectionContext connection, KafkaClient client)
    {
        LogRefused(log, client.Host, $"a request has had no response for {settings.Value.MaxIdleMs} ms (Kafka:MaxIdleMs)");
        connection.Abort();
    }

    private async Task ServeAsync(
        ConnectionContext connection,
        Channel<Task<KafkaCall>?> underWay,
        KafkaClient client,
        ConnectionActivity activity,
        ConnectionThrottle throttle)
    {
        // What a client has sent before it went is still read: a producer that wants no answers does not wait for any.
        using var broken = new CancellationTokenSource();
        using var gone = CancellationTokenSource.CreateLinkedTokenSource(connection.ConnectionClosed, client.Disconnected, broken.Token);
        metrics.KafkaClients(1);
        var sending = SendAsync(connection, underWay.Reader, client, activity, broken, gone.Token);
        using var noMoreRequests = CancellationTokenSource.CreateLinkedTokenSource(broken.Token, client.Closing);
        var watching = CloseWhenRevokedAsync(connection, client, noMoreRequests, broken.Token);
        try
        {
            await ReceiveAsync(connection, underWay.Writer, client, activity, throttle, noMoreRequests.Token, gone.Token);
        }
        catch (KafkaFormatException e)
        {
            ReportClosing(client, e);
        }
        catch (Exception e) when (e is OperationCanceledException or IOException or ConnectionAbortedException or ConnectionResetException)
        {
            // It has gone, or the gateway stops.
        }

        underWay.Writer.Complete();
        await sending;
        await broken.CancelAsync();
        await watching;
        metrics.KafkaClients(-1);
    }

    private async Task CloseWhenRevokedAsync(
        ConnectionContext connection, KafkaClient client, CancellationTokenSource noMoreRequests, CancellationToken closing)
    {
        try
        {
            var reason = await client.Login.RevokedAsync(closing);
            LogRefused(log, client.Host, reason);
            await noMoreRequests.CancelAsync();
            await Task.Delay(RevocationGrace, time, closing);
            connection.Abort();
        }
        catch (OperationCanceledException) when (closing.IsCancellationRequested)
        {
            // The connection ends anyway.
        }
    }

    private async Task ReceiveAsync(
        ConnectionContext connection,
        ChannelWriter<Task<KafkaCall>?> underWay,
        KafkaClient client,
        ConnectionActivity activity,
        ConnectionThrottle throttle,
        CancellationToken noMoreRequests,
        CancellationToken gone)
    {
        // When the gateway stops it takes no more requests, and answers those that it has.
        var stopping =
            connection.Features.Get<IConnectionLifetimeNotificationFeature>()?.ConnectionClosedRequested ?? CancellationToken.None;
        using var end = CancellationTokenSource.CreateLinkedTokenSource(noMoreRequests, stopping);
        var (begun, bytes) = (new Queue<(Task Answered, int Bytes)>(), 0);
        var requests = new ConnectionRequests(ids, throttle);
        var (input, longest) = (connection.Transport.Input, RequestBuffer.LimitWithin(budget));
        while (await RequestBuffer.ReadLengthAsync(input, end.Token) is { } length)
        {
            activity.RequestStarted();
            if (client.Login.IsDone && length > 0 && length <= longest.Max)
            {
                await throttle.AdmitAsync(input, length, gone, end.Token);
            }

            var request = await RequestBuffer.ReadAsync(input, length, client.Login.IsDone ? longest : null, budget, end.Token);
            limits.Observe(longest, request.Bytes.Length);
            var isLoginStep = client.Login.IsInProgress;
            var maxWait = settings.Value.MaxWait(silence: activity.RequestRead());

            // Begun here, so that it takes its place in the order before the next one is read.
            var answered = AnswerAsync(request, maxWait, client, requests, gone);
            await underWay.WriteAsync(answered, CancellationToken.None);
            await requests.Admission;
            begun.Enqueue((answered, request.Bytes.Length));
            bytes += request.Bytes.Length;
            while (begun.TryPeek(out var oldest) && (oldest.Answered.IsCompleted || isLoginStep || IsWindowFull(bytes)))
            {
                // Whoever sends its answer sees its failure.
                await oldest.Answered.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                bytes -= begun.Dequeue().Bytes;
            }
        }
    }

    private bool IsWindowFull(int bytes) => bytes > MaxBytesUnderWay || budget.ExceedsShare(bytes);

    private async Task<KafkaCall> AnswerAsync(
        RequestBuffer request, TimeSpan maxWait, KafkaClient client, ConnectionRequests requests, CancellationToken gone)
    {
        KafkaCall? call = null;
        try
        {
            if (client.Login.TakesBareTokens)
            {
                call = new KafkaCall(new RequestHeader(0, 0, 0, null), client, request, gone);
                call.Answer = [await client.Login.TakeBareAsync(request.Bytes, gone)];
                return call;
            }

            var header = MessageCodec.ReadHeader(request.Bytes, out var body);
            call = new KafkaCall(header, client, request, gone) { WaitedForMemory = request.Waited, MaxWait = maxWait };
            call.Answer = await apis.RespondAsync(body, new RequestContext(call, requests));
            return call;
        }
        catch
        {
            (call as IDisposable ?? request).Dispose();
            throw;
        }
    }

    private async Task SendAsync(
        ConnectionContext connection,
        ChannelReader<Task<KafkaCall>?> underWay,
        KafkaClient client,
        ConnectionActivity activity,
        CancellationTokenSource broken,
        CancellationToken gone)
    {
        // To the last, whatever happens: only who has ended gives back what it has.
        await foreach (var next in underWay.ReadAllAsync(CancellationToken.None))
        {
            try
            {
                using var call = next is null ? null : await next;
                if (call is not null)
                {
                    activity.ResponseStarted();
                }

                if (!gone.IsCancellationRequested && call is not { Answer.Count: 0 })
                {
                    var hasNext = underWay.TryPeek(out var after) && after is { IsCompletedSuccessfully: true, Result.Answer.Count: > 0 };
                    await responses.WriteAsync(connection, call?.Answer ?? KeepAlive, hasNext, gone);
                }
            }
            catch (Exception e) when (e is OperationCanceledException or IOException or ConnectionAbortedException
                && gone.IsCancellationRequested)
            {
                // Nobody waits for this answer.
            }
            catch (Exception e)
            {
                if (e is KafkaFormatException or TimeoutException or ApiException && !broken.IsCancellationRequested)
                {
                    ReportClosing(client, e);
                }
                else if (!gone.IsCancellationRequested && e is not (IOException or ConnectionAbortedException))
                {
                    LogFault(log, e, client.Host);
                }

                // Later answers would be taken for this one.
                await broken.CancelAsync();
            }

            if (next is not null)
            {
                activity.RequestEnded();
            }
        }
    }

    private void ReportClosing(KafkaClient client, Exception cause)
    {
        if (cause is KafkaFormatException { Limit: { } limit })
        {
            limits.Rejected(limit, $"{cause.Message}; closing the connection of the Kafka client at {client.Host}");
        }
        else
        {
            LogRefused(log, client.Host, cause.Message);
        }
    }

    [LoggerMessage(
        Level = LogLevel.Debug,
        Message = "Closing the connection of the Kafka client at {Host}: it was idle for {IdleMs} ms (Kafka:MaxIdleMs)")]
    private static partial void LogIdle(ILogger log, string host, int idleMs);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Closing the connection of the Kafka client at {Host}: {Reason}")]
    private static partial void LogRefused(ILogger log, string host, string reason);

    [LoggerMessage(
        Level = LogLevel.Error,
        Message = "Unexpected error while responding to the Kafka client at {Host}; closing its connection")]
    private static partial void LogFault(ILogger log, Exception exception, string host);
}
