using System.Globalization;
using Baton.Core.Http.Routes;
using Baton.Gateway.Failover.Forwarding;
using Baton.Gateway.Kafka.Connections;
using Baton.Kafka;
using Baton.Kafka.Messages;

namespace Baton.Gateway.Coordination.Groups;

/// <summary>
/// How a request goes to the group coordinator, and which error its client gets if the coordinator gives no response.
/// <para>
/// While the coordinator's node responds, a write waits at least <c>Gateway:HoldMs</c> and at most 25 s. A classic member's commit waits at
/// most a third of its session timeout, because heartbeat responses wait behind it. Any member's commit waits only <c>Gateway:HoldMs</c> on
/// a connection without a JoinGroup or ConsumerGroupHeartbeat, where that timeout is unknown. The client then gets a retriable error, and
/// the coordinator drops the write unless it is already in the log's queue.
/// </para>
/// </summary>
/// <param name="Route">The coordinator's route.</param>
/// <param name="WhenUnavailable">
/// Nobody has coordinated groups for as long as requests are held. It is the error that the client does least about.
/// </param>
internal sealed record GroupCall(HttpRoute Route, KafkaError WhenUnavailable)
{
    public QueryString Query { get; init; }

    /// <summary>The version of a body that needs fields which <see cref="KafkaApi.BodyVersion"/> lacks.</summary>
    public short? BodyVersion { get; init; }

    /// <summary>How long the request may wait for other members.</summary>
    public TimeSpan Wait { get; init; }

    /// <summary>
    /// For a slow coordinator. By default it is waited for as long as the client safely can: a retry would queue behind the same backlog.
    /// </summary>
    public TimeSpan? Timeout { get; init; }

    /// <summary>See <see cref="ForwardedRequest.Slack"/>.</summary>
    public TimeSpan Slack { get; init; }

    /// <summary>It is a write that must not happen twice: see <see cref="KafkaClient.NextGroupStamp"/>.</summary>
    public bool HasSequence { get; init; }

    /// <summary>Makes the client ask again before its connection is silent for too long. The coordinator keeps the member.</summary>
    public KafkaError AtIdleLimit { get; init; } = WhenUnavailable;

    /// <summary>This cluster is not the primary.</summary>
    public KafkaError WhenElsewhere { get; init; } = KafkaError.NotCoordinator;

    public KafkaError WhenInvalid { get; init; } = KafkaError.PolicyViolation;

    public KafkaError WhenTooLarge { get; init; } = KafkaError.PolicyViolation;

    /// <summary>What a member may wait for others beside its own rebalance timeout.</summary>
    public static TimeSpan WaitForOthers { get; } = TimeSpan.FromMinutes(1);

    /// <summary>The query that tells the coordinator who joins.</summary>
    public static QueryString MemberQuery(KafkaCall call) => QueryString.Create("clientId", call.Header.ClientId ?? "")
        .Add("clientHost", $"/{call.Client.Host}")
        .Add("version", call.Header.Version.ToString(CultureInfo.InvariantCulture));
}
