namespace Baton.Bench.Etcd;

/// <summary>Leaders of an etcd cluster under load, killed or frozen one after the other.</summary>
internal sealed class EtcdOutages : IAsyncDisposable
{
    private const int Settled = 20;
    private readonly EtcdCluster _etcd;
    private readonly EtcdClients _clients;

    private EtcdOutages(EtcdCluster etcd, EtcdClients clients)
    {
        _etcd = etcd;
        _clients = clients;
    }

    /// <summary>Starts the cluster. It is frozen between rounds, so that it uses no processor time.</summary>
    public static async Task<EtcdOutages> StartAsync(
        string program, string folder, int writers, int seed, int longestPauseMs, CancellationToken cancellationToken)
    {
        var etcd = await EtcdCluster.StartAsync(program, folder, cancellationToken);
        await etcd.FreezeAsync(cancellationToken);
        return new EtcdOutages(etcd, new EtcdClients(etcd, writers, seed, longestPauseMs));
    }

    /// <summary>Kills or freezes the leader, and brings it back when another member leads.</summary>
    /// <returns>Milliseconds from the signal to the next acknowledged write.</returns>
    public async Task<double> MeasureAsync(LeaderFault fault, CancellationToken cancellationToken)
    {
        await _etcd.ThawAsync(cancellationToken);
        _clients.Begin();
        var (leader, term) = await SettledAsync(cancellationToken);
        var began = DateTimeOffset.UtcNow;
        var first = _clients.FirstAboveAsync(term, cancellationToken);
        await _etcd.FailAsync(leader, fault, cancellationToken);
        var outage = await first - began;
        await (fault == LeaderFault.Kill ? _etcd.StartMemberAsync(leader) : _etcd.ThawAsync(cancellationToken));
        await SettledAsync(cancellationToken);
        await _clients.RestAsync();
        await _etcd.FreezeAsync(cancellationToken);
        return outage.TotalMilliseconds;
    }

    public async ValueTask DisposeAsync()
    {
        await _clients.DisposeAsync();
        await _etcd.DisposeAsync();
    }

    // The leader once it has led for a while: members that stood still elect another one first.
    private async Task<(int Member, long Term)> SettledAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            var before = await _etcd.LeaderAsync(cancellationToken);
            await _clients.MoreAsync(Settled, cancellationToken);
            if (await _etcd.LeaderAsync(cancellationToken) == before)
            {
                return before;
            }
        }
    }
}
