using System.Text.Json.Serialization;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Runtime.Errors;

namespace Baton.Core.Promotion.Witness;

/// <summary>The witness of a pair under RPO 0.</summary>
/// <param name="Uri">The blob, without a query. Its container must exist.</param>
/// <schema name="delayMs">minimum: 10000, maximum: 3600000, default: 30000</schema>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record WitnessConfiguration(string? Uri)
{
    /// <summary>Much longer than a node failover.</summary>
    public const long DefaultDelayMs = 30_000;

    /// <summary>A third of it, the primary's share, still outlasts the failover of a secondary's node.</summary>
    public const long MinDelayMs = 10_000;

    /// <summary>An hour.</summary>
    public const long MaxDelayMs = 3_600_000;

    /// <summary>Characters of the address or the token. Nodes read both with every heartbeat.</summary>
    private const int MaxTextLength = 1_024;

    /// <summary>A shared access signature. It is never shown, and kept if omitted.</summary>
    public string? Token { get; init; }

    /// <summary>How long the primary must be silent before the secondary promotes itself. Null for the default.</summary>
    public long? DelayMs { get; init; }

    /// <summary>Null if <paramref name="incoming"/> has no witness, or a valid one that may follow <paramref name="current"/>.</summary>
    public static ApiError? Check(ReplicateConfiguration incoming, ReplicateConfiguration? current)
    {
        ArgumentNullException.ThrowIfNull(incoming);
        var problem = incoming.Witness is not { } witness ? null : witness.Problem() ?? incoming switch
        {
            { Topics: null } or not { Clusters.Count: 2 } =>
                "a witness needs exactly two clusters that mirror topics: run `baton witness remove` first, or omit 'witness'",
            { MaxLagMs: not 0 } when current?.Witness?.Uri != witness.Uri => "a witness needs RPO 0: run `baton rpo 0` first",
            _ when current?.Witness?.Uri == witness.Uri && PairOf(current!) != PairOf(incoming) =>
                "the witness belongs to the present pair: run `baton witness remove` before you replace a cluster",
            _ => null,
        };
        return problem is null ? null : ApiError.InvalidArgument(problem);
    }

    /// <summary>Identifies a pair whatever its roles. Cluster ids repeat between deployments; addresses do not, and never change.</summary>
    public static string PairOf(ReplicateConfiguration configuration)
    {
        ArgumentNullException.ThrowIfNull(configuration);
        var addresses = (configuration.Clusters ?? []).Select(c => ClusterAddress.Normal(c?.Uri));
        return string.Join(" and ", addresses.Order(StringComparer.Ordinal));
    }

    /// <summary>What is wrong with its fields; null if nothing is. The text never quotes the address, which may hold a signature.</summary>
    public string? Problem() =>
        !System.Uri.TryCreate(Uri, UriKind.Absolute, out var uri) || Uri.Length > MaxTextLength || uri.UserInfo.Length > 0
            || uri.AbsolutePath.Split('/', StringSplitOptions.RemoveEmptyEntries).Length < 2 || uri.AbsolutePath.EndsWith('/')
            ? "witness.uri must name a blob, as in https://ACCOUNT.blob.core.windows.net/CONTAINER/BLOB"
        : uri.Scheme != "https" && !(uri.Scheme == "http" && uri.IsLoopback) ? "witness.uri must use https, except on this machine"
        : uri.Query.Length + uri.Fragment.Length > 0 ? "witness.uri cannot have a query: put the shared access signature in witness.token"
        : Token?.Length > MaxTextLength ? $"witness.token has {Token.Length} characters: the limit is {MaxTextLength}"
        : DelayMs is < MinDelayMs or > MaxDelayMs ? $"witness.delayMs is {DelayMs}: give {MinDelayMs} to {MaxDelayMs}, or leave it out"
        : null;
}
