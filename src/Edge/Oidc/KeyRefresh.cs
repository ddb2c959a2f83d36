using System.Runtime.CompilerServices;
using Baton.Core.Runtime;
using Baton.Edge.Jobs;
using Microsoft.Extensions.Options;
using Microsoft.IdentityModel.Protocols;
using Microsoft.IdentityModel.Protocols.OpenIdConnect;
using Microsoft.IdentityModel.Tokens;

namespace Baton.Edge.Oidc;

/// <summary>
/// When IdentityModel's ConfigurationManager fetches the issuer's signing keys: at startup, every <see cref="RefreshInterval"/>, and for a
/// token with an unknown key. A token with a known key never waits for it. While the issuer is down the last keys stay in force, and a
/// process that starts then has none.
/// </summary>
public sealed class KeyRefresh(IOptions<OidcSettings> settings, DiscoveryRetriever retriever, TimeProvider time) : IJobSource
{
    private static readonly ExponentialBackoff Backoff = new(FirstMs: 1_000, MaxMs: 60_000);

    private readonly ConfigurationManager<OpenIdConnectConfiguration>? _manager = CreateManager(settings.Value, retriever, time);
    private readonly Lock _lock = new();
    private volatile SecurityKey[] _keys = [];
    private Task _fetch = Task.CompletedTask;
    private long? _demandedAt;

    /// <summary>How long a key that the issuer has withdrawn may still be accepted.</summary>
    public static TimeSpan RefreshInterval { get; } = TimeSpan.FromMinutes(15);

    /// <summary>
    /// Between two fetches for unknown keys. Anyone who reaches a listener can ask for one, and the manager's own limit holds only while
    /// fetches succeed.
    /// </summary>
    public static TimeSpan DemandInterval { get; } = TimeSpan.FromSeconds(10);

    /// <summary>The last keys; none before the first fetch.</summary>
    public IReadOnlyList<SecurityKey> Current => _keys;

    /// <summary>Fetches the keys, unless that was asked for within <see cref="DemandInterval"/>.</summary>
    /// <returns>Whether the latest fetch has succeeded.</returns>
    public async Task<bool> DemandAsync(CancellationToken ct)
    {
        Task fetch;
        lock (_lock)
        {
            var isDue = _fetch.IsCompleted && (_demandedAt is not { } at || time.GetElapsedTime(at) >= DemandInterval);
            _demandedAt = isDue ? time.GetTimestamp() : _demandedAt;
            fetch = isDue ? StartOrJoinFetch() : _fetch;
        }

        await fetch.WaitAsync(ct).ConfigureAwait(false);
        return retriever.Failure is null;
    }

    /// <inheritdoc/>
    public IEnumerable<Job> Jobs()
    {
        if (settings.Value.IsOn)
        {
            yield return new("issuer-keys", "Check Oidc:Issuer, and that it can be reached. Tokens of new keys are rejected.", RefreshAsync)
            {
                Interval = RefreshInterval,
                Backoff = Backoff,
            };
        }
    }

    private static ConfigurationManager<OpenIdConnectConfiguration>? CreateManager(
        OidcSettings settings, DiscoveryRetriever retriever, TimeProvider time)
    {
        if (!settings.IsOn)
        {
            return null;
        }

        // By default it refreshes in the background, and so rejects the first token of a new key. Kafka's Java client does not retry that.
        AppContext.SetSwitch("Switch.Microsoft.IdentityModel.UpdateConfigAsBlocking", isEnabled: true);
        var manager = new ConfigurationManager<OpenIdConnectConfiguration>(settings.DiscoveryUrl()!.AbsoluteUri, retriever, retriever)
        {
            RefreshInterval = BaseConfigurationManager.MinimumRefreshInterval,
        };
        Clock<OpenIdConnectConfiguration>.Of(manager) = time;
        return manager;
    }

    private async Task RefreshAsync(JobRun run)
    {
        await StartOrJoinFetch().WaitAsync(run.Token).ConfigureAwait(false);
        if (retriever.Failure is { } reason)
        {
            run.Fail(reason);
        }
    }

    private Task StartOrJoinFetch()
    {
        lock (_lock)
        {
            return _fetch = _fetch.IsCompleted ? Task.Run(FetchAsync, CancellationToken.None) : _fetch;
        }
    }

    private async Task FetchAsync()
    {
        // The manager grants its first request at any time. The first fetch needs none, and leaves it to a key that is new by then.
        if (_keys.Length > 0 || retriever.Failure is not null)
        {
            _manager!.RequestRefresh();
        }

        try
        {
            var configuration = await _manager!.GetConfigurationAsync(CancellationToken.None).ConfigureAwait(false);
            _keys = [.. configuration.SigningKeys.OfType<AsymmetricSecurityKey>()];
        }
        catch (InvalidOperationException) when (retriever.Failure is not null)
        {
            // It has never had keys. The retriever has logged why, and callers read its failure.
        }
    }

    /// <summary>The manager's clock is internal. On the system's clock it would ignore requests that are due on the injected one.</summary>
    private static class Clock<T>
        where T : class
    {
        [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "TimeProvider")]
        public static extern ref TimeProvider Of(ConfigurationManager<T> manager);
    }
}
