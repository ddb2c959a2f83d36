using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Runtime;

namespace Baton.Cluster.Tests.Life;

/// <summary>The named users of a life, and every password that each has had.</summary>
internal sealed class Users(TestCluster cluster, Ledger ledger)
{
    /// <summary>A change that took longer may have left an attempt in the network, which can undo a later change.</summary>
    private static readonly TimeSpan CleanChange = TimeSpan.FromSeconds(10);

    private readonly AdminClient _admin = new(new KafkaClient(cluster, "security", new() { PointedAt = () => ledger.Acknowledging }));

    /// <summary>The last entry is the present password; null while the user is deleted.</summary>
    private readonly Dictionary<string, List<string?>> _passwords = new(StringComparer.Ordinal);
    private readonly HashSet<string> _changed = new(StringComparer.Ordinal);
    private int _generation;

    public async Task ChangeAsync(LifeEvent change)
    {
        var (user, began) = ($"user{_generation}-{change.Choice % 2}", cluster.Now);
        var password = change.Choice >= 4 ? null : $"password-of-event-{change.Number}";
        await _admin.SetPasswordAsync(user, password);
        _changed.Add(user);
        _passwords.TryAdd(user, []);
        _passwords[user].Add(password);
        if (cluster.Now - began > CleanChange)
        {
            _generation++;
        }
    }

    /// <summary>Tries the last two passwords of each user in each region.</summary>
    public async Task AuditAsync()
    {
        foreach (var user in ledger.HasLoss ? _changed : [])
        {
            _passwords.Remove(user);
        }

        _changed.Clear();
        foreach (var (user, history) in _passwords)
        {
            foreach (var (password, region) in history.TakeLast(2).OfType<string>().SelectMany(p => cluster.Regions.Select(r => (p, r))))
            {
                if (await LogsInAsync(region, user, password) != (password == history[^1]))
                {
                    throw new ViolationException(
                        Promise.PresentPasswords, $"{region} is wrong about {password} of {user}, who has {history[^1] ?? "been deleted"}");
                }
            }
        }
    }

    private async Task<bool> LogsInAsync(Region region, string user, string password)
    {
        try
        {
            var options = new ClientOptions { User = user, Password = password };
            using var connection = await KafkaConnection.OpenAsync(cluster.Network, _admin.Client.Process, region.Address, options);
            return true;
        }
        catch (LoginException)
        {
            return false;
        }
    }
}
