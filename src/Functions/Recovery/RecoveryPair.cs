using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Serialization;
using Baton.Core.Cluster;

namespace Baton.Functions.Recovery;

/// <summary>The sessions that one operation runs: those of the replicas on one node whose channels another node leads.</summary>
/// <param name="Leader">The leading node; empty for channels that have none.</param>
/// <param name="ReplicaId">The node with the replicas.</param>
internal sealed record RecoveryPair(string Leader, string ReplicaId)
{
    /// <summary>Within the 63 characters of an id.</summary>
    [JsonIgnore]
    public string OperationId => $"recovery-pair-{Prefix(Leader, 16)}-{Prefix(ReplicaId, 16)}-{Hash($"pair\n{Leader}\n{ReplicaId}")}";

    /// <summary>The pair that starts a new session of a replica.</summary>
    public static RecoveryPair Of(ClusterState state, string channel, string replicaId) =>
        new(state.Channels.GetValueOrDefault(channel)?.Leader ?? "", replicaId);

    /// <summary>
    /// The pairs with work in a channel, one for each replica at most. A stored run stays with its pair until it has released its pin, and
    /// the replica's next session waits for that: both use the same pin id.
    /// </summary>
    public static IEnumerable<RecoveryPair> WithWork(ClusterState state, string channel, RecoveryRow row) =>
        (row.Runs?.Select(r => new RecoveryPair(r.Value.Leader, r.Key)) ?? [])
            .Concat(row.Senders().Where(s => s.HasActiveSession).Select(s => Of(state, channel, s.Replica.ReplicaId)))
            .DistinctBy(p => p.ReplicaId, StringComparer.Ordinal);

    private static string Prefix(string name, int length) => name[..Math.Min(name.Length, length)];

    private static string Hash(string text) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)))[..12];
}
