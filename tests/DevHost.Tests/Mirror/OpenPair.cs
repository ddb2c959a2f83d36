using Baton.DevHost.Chaos.Network;
using Baton.DevHost.Clusters;

namespace Baton.DevHost.Tests.Mirror;

/// <summary>A pair whose clients need not log in, and whose secondary can be slowed down.</summary>
public class OpenPair : MirroredPair
{
    protected override bool NeedsLogin => false;

    private StorageRelay StorageOfB { get; } = new();

    /// <summary>Runs <paramref name="test"/> while each storage call of cluster b, the first secondary, takes 500 ms more.</summary>
    public async Task WithSlowSecondaryAsync(Func<Task> test)
    {
        StorageOfB.Delay(oneWay: TimeSpan.FromMilliseconds(250));
        try
        {
            await test();
        }
        finally
        {
            StorageOfB.Delay(TimeSpan.Zero);
        }
    }

    public override async ValueTask DisposeAsync()
    {
        await base.DisposeAsync();
        await StorageOfB.DisposeAsync();
    }

    protected override LocalClusterOptions Options(LocalClusterOptions options) =>
        options.ClusterId == "b" ? options with { StorageConnectionString = StorageOfB.Before(options.StorageConnectionString) } : options;
}
