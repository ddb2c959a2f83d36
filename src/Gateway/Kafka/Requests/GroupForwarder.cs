using System.Globalization;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Text;
using Baton.Core.Runtime.Time;
using Baton.Gateway.Coordination.Groups;
using Baton.Gateway.Failover.Forwarding;
using Baton.Gateway.Kafka.Connections;
using Baton.Gateway.Pairs;
using Baton.Gateway.Runtime;
using Baton.Kafka;
using Baton.Kafka.Messages;
using Microsoft.Extensions.Options;

namespace Baton.Gateway.Kafka.Requests;

/// <summary>Passes requests on to the group coordinator, which is the metadata leader. While there is none, they are held.</summary>
internal sealed partial class GroupForwarder(
    Forwarder forwarder, PairRouter router, IOptions<GatewaySettings> settings, TimeProvider time, ILogger<GroupForwarder> log)
{
    /// <summary>The coordinator's response, or else the handler's with one of the errors of <paramref name="how"/>.</summary>
    public async Task<TResponse> SendAsync<TRequest, TResponse>(
        IGroupHandler<TRequest, TResponse> handler, TRequest request, GroupCall how, KafkaCall call)
        where TRequest : class
    {
        var api = KafkaApi.Of<TRequest>();
        var query = how.Query;
        if (how.BodyVersion is { } version)
        {
            api = api with { BodyVersion = version };
            query = query.Add("version", version.ToString(CultureInfo.InvariantCulture));
        }

        var body = new RepeatableBody(MessageCodec.WriteBody(api, request), "application/octet-stream");
        var forwarded = new ForwardedRequest(HttpMethod.Post, null, how.Route.Target, query, body)
        {
            Author = RequestAuthor.Current,
            Wait = how.Wait,
            Timeout = how.Timeout ?? call.Client.CommitTimeout ?? ForwardedRequest.MaxTimeout,
            Slack = how.Slack,
            ClientStamp = how.HasSequence ? call.Client.NextGroupStamp() : null,
        };
        using var deadline = new Deadline(call.MaxWait, time, call.Aborted);
        try
        {
            using var answer = await forwarder.AnswerAsync(forwarded, TimeSpan.FromMilliseconds(settings.Value.HoldMs), deadline.Token);
            answer.ThrowIfRefused();

            // The response's bytes are used again when it is disposed of.
            return (TResponse)MessageCodec.ReadAnswer(api, (await answer.BodyAsync(deadline.Token)).ToArray());
        }
        catch (OperationCanceledException) when (deadline.IsCancellationRequested && !call.Aborted.IsCancellationRequested)
        {
            return handler.ErrorResponse(request, how.AtIdleLimit);
        }
        catch (ApiException e) when (e.Error.Code is ApiErrorCode.InvalidArgument or ApiErrorCode.PayloadTooLarge)
        {
            var error = e.Error.Code == ApiErrorCode.PayloadTooLarge ? how.WhenTooLarge : how.WhenInvalid;

            // Most of these responses have no room for a reason.
            LogRejected(log, api.Name, Names.Shown(call.Header.ClientId), error, e.Message);
            return handler.ErrorResponse(request, error, e.Message);
        }
        catch (ApiException e)
        {
            var isElsewhere = e.Error.Primary is not null || router.WritesElsewhere(topic: null);
            return handler.ErrorResponse(request, isElsewhere ? how.WhenElsewhere : how.WhenUnavailable);
        }
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "Rejected {Api} of client {ClientId} with {Error}: {Reason}")]
    private static partial void LogRejected(ILogger log, string api, string clientId, KafkaError error, string reason);
}
