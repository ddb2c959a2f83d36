using Baton.DevHost.Chaos.Network;
using Baton.DevHost.Clusters;
using Baton.DevHost.Processes;

namespace Baton.DevHost.Tests.ReleasedPrograms;

/// <summary>A cluster's own gateway and a second one, behind a TCP balancer that gives them new connections in turn, dead or not.</summary>
internal sealed class BalancedGateways : IAsyncDisposable
{
    private readonly TcpRelay _balancer = new();
    private ChildProcess? _second;
    private int _turn;

    public Uri Address => _balancer.Address;

    public async Task StartSecondAsync(LocalCluster cluster)
    {
        _second = cluster.StartFurtherGateway(2);
        Uri[] targets = [new($"tcp://{cluster.Kafka}"), new($"tcp://{await cluster.KafkaOfAsync(_second, default)}")];
        _balancer.Aim(_ => targets[Interlocked.Increment(ref _turn) % targets.Length]);
    }

    public async Task KillSecondAsync()
    {
        if (_second is not null)
        {
            await _second.KillAsync();
            await _second.DisposeAsync();
            _second = null;
        }
    }

    public async ValueTask DisposeAsync()
    {
        await KillSecondAsync();
        await _balancer.DisposeAsync();
    }
}
