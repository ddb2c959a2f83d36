using Baton.Core.Http.Messages;
using Baton.DevHost.Chaos;
using Baton.DevHost.Clusters;
using Baton.DevHost.Mirror;

namespace Baton.DevHost.Tests.Mirror;

/// <summary>
/// Two real clusters of one node that mirror all topics. Kafka clients log in to both with one secret. A test finds them attached, in
/// either direction, and leaves them so.
/// </summary>
public class MirroredPair : IAsyncLifetime
{
    private TwoClusters? _clusters;

    public LocalCluster Primary { get; private set; } = null!;

    public LocalCluster Secondary { get; private set; } = null!;

    protected string Folder { get; } = Directory.CreateTempSubdirectory("baton-mirror-").FullName;

    protected virtual Conditions Conditions => Conditions.Plain;

    protected virtual bool NeedsLogin => true;

    public virtual async ValueTask InitializeAsync()
    {
        var clientSecret = ClusterSecrets.Create("clients").ClientSecret;
        _clusters = await TwoClusters.StartAsync(
            Folder,
            Conditions,
            o => Options(o with
            {
                Nodes = 1,
                Channels = 1,
                KafkaPort = 0,
                Secrets = o.Secrets with { ClientSecret = clientSecret },
                GatewaySettings = Settings(("Kafka__TakesAnyone", NeedsLogin ? "false" : "true")),
                NodeSettings = Settings(("Metadata__GroupDelayMs", "0")),

                // A starved node must not count as a dead one.
                AppSettings = Settings(("Failover__HeartbeatTimeoutMs", "15000")),
                StartTimeout = TwoClusters.Patience,
            }),
            CancellationToken.None);
        (Primary, Secondary) = (_clusters.A, _clusters.B);
        await Mirroring.AttachAsync(Primary, Secondary, CancellationToken.None);
    }

    public async Task SwitchOverAsync()
    {
        await Mirroring.SwitchOverAsync(Primary, Secondary, CancellationToken.None);
        (Primary, Secondary) = (Secondary, Primary);
    }

    /// <summary>Promotes the secondary by force. <see cref="Secondary"/> is then the old primary.</summary>
    public async Task<PromotionReport> PromoteAsync()
    {
        var applied = await TwoClusters.AppliedAsync(Secondary, TwoClusters.ForceUpdate(Secondary), CancellationToken.None);
        (Primary, Secondary) = (Secondary, Primary);
        return applied.Promotion!;
    }

    /// <summary>Starts the killed old primary, and attaches it as the secondary.</summary>
    public async Task ReattachAsync()
    {
        await Mirroring.RestartAsync(Secondary, CancellationToken.None);
        await Mirroring.AttachAsync(Primary, Secondary, CancellationToken.None);
    }

    /// <summary>Sets or removes the bound on lag, as <c>baton rpo</c> does.</summary>
    public async Task SetMaxLagAsync(long? maxLagMs)
    {
        await TwoClusters.AppliedAsync(Primary, Mirroring.Update(Primary, Secondary, maxLagMs), CancellationToken.None);

        // Asking for the status has every node hear the bound.
        var status = await Primary.Client.GetAsync<Core.Pairs.Status.MirrorStatus>("api/mirror", CancellationToken.None);
        Assert.Equal(maxLagMs, status.Value.MaxLagMs);
    }

    public virtual async ValueTask DisposeAsync()
    {
        if (_clusters is not null)
        {
            await Task.WhenAll(_clusters.A.KillEverythingAsync(), _clusters.B.KillEverythingAsync());
            await _clusters.DisposeAsync();
        }

        Directory.Delete(Folder, recursive: true);
    }

    /// <summary>Changes the options of each cluster.</summary>
    protected virtual LocalClusterOptions Options(LocalClusterOptions options) => options;

    private static Dictionary<string, string> Settings(params (string Name, string Value)[] settings) =>
        settings.ToDictionary(s => s.Name, s => s.Value, StringComparer.Ordinal);
}

/// <summary>With Azure's latencies and pacing, for the slow tests whose times the manual gives. Their clients use no TLS.</summary>
public sealed class PacedPair : MirroredPair
{
    internal static Conditions DeployedWithoutTls { get; } = Conditions.Deployed with { UsesTls = false };

    protected override Conditions Conditions => DeployedWithoutTls;
}
