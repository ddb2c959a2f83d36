using Baton.Core.Runtime.Errors;
using Baton.Gateway.Cluster;

namespace Baton.Gateway.Failover.Forwarding;

/// <summary>How an attempt ended: with the answer to pass on, or with what came in between.</summary>
internal readonly record struct AttemptResult(NodeAnswer? Answer, Setback? Setback)
{
    public static AttemptResult Of(NodeAnswer answer) => new(answer, null);

    public static AttemptResult Of(RetryReason reason, string detail, LeaderHint? hint = null) => new(null, new Setback(reason, detail, hint));
}
