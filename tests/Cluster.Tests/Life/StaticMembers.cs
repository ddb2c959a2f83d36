using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Runtime;

namespace Baton.Cluster.Tests.Life;

/// <summary>
/// A group of static members that is only ever restarted. Its sessions outlast every fault, so nothing may rebalance it. A promotion or the
/// end of RPO 0 would, so a pair has no such group.
/// </summary>
internal sealed class StaticMembers(TestCluster cluster)
{
    private const int Count = 2;

    private static readonly TimeSpan SessionTimeout = TimeSpan.FromMinutes(30);

    private string[] _assignments = [];
    private byte _starts;

    public async Task SetUpAsync()
    {
        if (cluster.Regions.Count == 1)
        {
            // They join together, within the group's initial delay.
            var clients = Enumerable.Range(0, Count).Select(NewClient).ToList();
            await Task.WhenAll(clients.Select(client => client.RetryAsync(() => client.TopicAsync(Topics.Orders))));
            _assignments = await Task.WhenAll(clients.Select(JoinAsync));
        }
    }

    /// <summary>Returns whether there are any.</summary>
    public async Task<bool> RestartAsync()
    {
        // The members send no heartbeats.
        for (var pod = 0; pod < _assignments.Length && cluster.Now < SessionTimeout / 2; pod++)
        {
            var assignment = await JoinAsync(NewClient(pod), pod);
            if (assignment != _assignments[pod])
            {
                throw new ViolationException(Promise.StaticMembership, $"pod{pod} had {_assignments[pod]}, and now has {assignment}");
            }
        }

        return _assignments.Length > 0;
    }

    private KafkaClient NewClient(int pod) => new(cluster, $"pod{pod}.{_starts++}", new ClientOptions());

    private async Task<string> JoinAsync(KafkaClient client, int pod)
    {
        for (var failures = 0; ; failures++)
        {
            var member = new GroupMember(client, "pods", Topics.Orders)
            {
                InstanceId = $"pod{pod}",
                SessionTimeoutMs = (int)SessionTimeout.TotalMilliseconds,
                UserData = _starts,
            };
            try
            {
                var partitions = await member.JoinAsync();
                client.Process.Kill();
                return $"partitions [{string.Join(", ", partitions.Select(p => p.Index))}] in generation {member.Generation}";
            }
            catch (IOException e)
            {
                await client.BackOffAsync(e, failures);
            }
        }
    }
}
