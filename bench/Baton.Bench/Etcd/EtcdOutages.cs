using System.Globalization;

namespace Baton.Bench.Etcd;

/// <summary>Leaders of an etcd cluster under load, killed one after the other.</summary>
internal sealed class EtcdKills : IAsyncDisposable
{
    private const int Settled = 20;
    private readonly EtcdCluster _etcd;
    private readonly EtcdClients _clients;
    private readonly Action<string> _say;

    private EtcdKills(EtcdCluster etcd, EtcdClients clients, Action<string> say)
    {
        _etcd = etcd;
        _clients = clients;
        _say = say;
    }

    /// <summary>From SIGKILL to the next acknowledged write.</summary>
    public Samples Total { get; } = new();

    /// <summary>Starts the cluster, which takes nothing of the machine between two rounds.</summary>
    public static async Task<EtcdKills> StartAsync(
        string program, string folder, int writers, int seed, int longestPauseMs, Action<string> say, CancellationToken cancellationToken)
    {
        var etcd = await EtcdCluster.StartAsync(program, folder, cancellationToken);
        await etcd.FreezeAsync(cancellationToken);
        return new EtcdKills(etcd, new EtcdClients(etcd, writers, seed, longestPauseMs), say);
    }

    /// <summary>SIGKILL to the leader; started again when another one leads.</summary>
    public async Task KillAsync(CancellationToken cancellationToken)
    {
        await _etcd.ThawAsync(cancellationToken);
        _clients.Begin();
        var (leader, term) = await SettledAsync(cancellationToken);
        var killed = DateTimeOffset.UtcNow;
        var first = _clients.FirstAboveAsync(term, cancellationToken);
        await _etcd.KillAsync(leader, cancellationToken);
        Total.Add((await first - killed).TotalMilliseconds);
        _say(string.Create(CultureInfo.InvariantCulture, $"etcd's leader was killed: {Total.Last:0} ms"));
        await _etcd.StartMemberAsync(leader);
        await SettledAsync(cancellationToken);
        await _clients.RestAsync();
        await _etcd.FreezeAsync(cancellationToken);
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
