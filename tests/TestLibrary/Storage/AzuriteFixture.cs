using System.Security.Cryptography;
using Baton.DevHost.Azurite;

namespace Baton.TestLibrary;

/// <summary>
/// Azurite, for what the model account cannot show. The classes of an assembly share one, in memory, on free ports. It starts when the
/// first class asks for it, and ends with this process. Every test that asks gets an account of its own.
/// </summary>
public sealed class AzuriteFixture : IAsyncLifetime
{
    // Azurite gets them in one environment variable, which on Windows holds 32,767 characters: 1,260 with keys this short.
    private const int AccountCount = 1_200, KeyBytes = 12;

    private static readonly AzuriteAccount[] Accounts = [.. Enumerable.Range(0, AccountCount)
        .Select(i => new AzuriteAccount($"test{i:D4}", Convert.ToBase64String(RandomNumberGenerator.GetBytes(KeyBytes))))];

    private static readonly Lazy<Task<AzuriteServer>> Shared =
        new(() => AzuriteServer.StartAsync(new AzuriteOptions { Accounts = Accounts }, CancellationToken.None));

    private static int _accountsTaken = -1;

    private AzuriteServer? _server;

    /// <summary>The running server.</summary>
    public AzuriteServer Server => _server ?? throw new InvalidOperationException("The fixture has not started.");

    /// <summary>The connection string of an account that nobody has used.</summary>
    public string NewAccount() => Server.ConnectionString(NewAzuriteAccount().Name);

    /// <summary>An account that nobody has used.</summary>
    public static AzuriteAccount NewAzuriteAccount()
    {
        var index = Interlocked.Increment(ref _accountsTaken);
        return index < AccountCount
            ? Accounts[index]
            : throw new InvalidOperationException($"More than {AccountCount} accounts asked for: raise AccountCount.");
    }

    public async ValueTask InitializeAsync() => _server = await Shared.Value;

    /// <summary>Others may be using the service.</summary>
    public ValueTask DisposeAsync() => ValueTask.CompletedTask;
}
