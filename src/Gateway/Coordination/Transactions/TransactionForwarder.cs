using System.Globalization;
using Baton.Core.Coordination.Transactions;
using Baton.Core.Http.Routes;
using Baton.Core.Runtime.Errors;
using Baton.Gateway.Failover.Forwarding;
using Baton.Gateway.Kafka;
using Baton.Gateway.Kafka.Connections;
using Baton.Kafka;
using Baton.Kafka.Messages;
using Microsoft.Extensions.Options;

namespace Baton.Gateway.Coordination.Transactions;

/// <summary>
/// Passes requests on to the transaction coordinator, which is the metadata leader. The producer's version is read once, and goes with
/// every attempt: so a retry of this gateway's can never end or join a later transaction. See <see cref="TransactionCoordinator"/>.
/// </summary>
internal sealed class TransactionForwarder(
    Forwarder forwarder,
    LeaderCalls leaders,
    IOptions<KafkaSettings> settings,
    TimeProvider time,
    ILogger<TransactionForwarder> log)
{
    /// <summary>The coordinator may wait for a previous transaction, for a secondary and for markers.</summary>
    private static readonly TimeSpan Slack = TimeSpan.FromSeconds(4);

    private static readonly TimeSpan LastTry = TimeSpan.FromSeconds(1);

    private TimeSpan Hold => TimeSpan.FromMilliseconds(settings.Value.HoldMs);

    /// <exception cref="ApiException">The coordinator is on another cluster, or has not responded.</exception>
    public Task<TransactionFound> LookUpAsync(TransactionLookup lookup, CancellationToken ct) =>
        leaders.Within(Hold, TimeSpan.Zero).PostAsync(null, TransactionRoutes.LookUpKafkaTransaction.Sending(lookup), false, ct);

    public LostTransactionErrors ErrorsFor(KafkaCall call) => new(settings.Value.LostTransactionError, call.Client.Quirks);

    public async Task<TResponse> SendAsync<TRequest, TResponse>(TRequest request, TransactionCall<TResponse> how, KafkaCall call)
        where TRequest : class
    {
        var api = KafkaApi.Of<TRequest>();
        var began = time.GetTimestamp();
        try
        {
            long? version = how.TransactionalId is { } id ? (await LookUpAsync(new(id), call.Aborted)).Version : null;
            var body = new RepeatableBody(MessageCodec.WriteBody(api, request), "application/octet-stream");
            var query = version is { } seen ? QueryString.Create("version", seen.ToString(CultureInfo.InvariantCulture)) : default;
            var forwarded = new ForwardedRequest(HttpMethod.Post, null, how.Route.Target, query, body) { Slack = Slack };
            var left = Hold - time.GetElapsedTime(began);
            using var answer = await forwarder.AnswerAsync(forwarded, left > LastTry ? left : LastTry, call.Aborted);
            answer.ThrowIfRefused();
            var response = (TResponse)MessageCodec.ReadAnswer(api, (await answer.BodyAsync(call.Aborted)).ToArray());
            how.OnResponse?.Invoke(version.GetValueOrDefault());
            if (ErrorsFor(call).OfRequest(how.ErrorOf(response)) != KafkaError.ProducerFenced)
            {
                return response;
            }

            return how.Failed(call.Header.Version < how.FencedSince ? KafkaError.InvalidProducerEpoch : KafkaError.ProducerFenced);
        }
        catch (ApiException e)
        {
            var error = e.Error switch
            {
                { Primary: not null } => KafkaError.NotCoordinator,
                { Code: ApiErrorCode.PayloadTooLarge } => how.WhenTooLarge,
                { Code: ApiErrorCode.InvalidArgument } => KafkaError.PolicyViolation,
                _ => KafkaError.CoordinatorLoadInProgress,
            };

            // These responses have no room for a reason.
            var level = e.Error.Primary is null ? LogLevel.Warning : LogLevel.Debug;
            log.Log(level, "{Api} failed with {Error}: {Reason}", api.Name, error, e.Message);
            return how.Failed(error);
        }
    }
}
