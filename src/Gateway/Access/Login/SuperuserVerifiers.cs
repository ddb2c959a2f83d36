using System.Text;
using Baton.Core.Access;
using Baton.Gateway.Runtime;
using BitFaster.Caching.Lru;
using Microsoft.Extensions.Options;

namespace Baton.Gateway.Access.Login;

/// <summary>
/// SCRAM verifiers of the client secret. Each name has its own salt, and PBKDF2 takes milliseconds. So they are cached, and derived one at
/// a time: a burst of logins leaves the other cores to the clients that are connected.
/// </summary>
internal sealed class SuperuserVerifiers(IOptions<ClusterSettings> cluster) : IDisposable
{
    private const int Capacity = 4_096;

    private readonly ConcurrentLru<(ScramMechanism, string), ScramVerifier> _bySalt = new(Capacity);

    // A connection logs in one step at a time, so the limit on connections bounds the waiters.
    private readonly SemaphoreSlim _deriving = new(1);

    /// <summary>How many were derived.</summary>
    public long Derived { get; private set; }

    public async ValueTask<ScramVerifier> GetAsync(ScramMechanism mechanism, byte[] salt, CancellationToken ct)
    {
        var key = (mechanism, Convert.ToBase64String(salt));
        if (_bySalt.TryGet(key, out var cached))
        {
            return cached;
        }

        await _deriving.WaitAsync(ct);
        try
        {
            return _bySalt.GetOrAdd(key, _ => Derive(mechanism, salt));
        }
        finally
        {
            _deriving.Release();
        }
    }

    public void Dispose() => _deriving.Dispose();

    private ScramVerifier Derive(ScramMechanism mechanism, byte[] salt)
    {
        Derived++;
        var secret = Encoding.UTF8.GetBytes(cluster.Value.ClientSecret);
        return cluster.Value.AlternateClientSecret is { Length: > 0 } alternate
            ? ScramVerifier.Of(mechanism, Encoding.UTF8.GetBytes(alternate), salt).RotatedTo(secret)
            : ScramVerifier.Of(mechanism, secret, salt);
    }
}
