using Azure.Core;
using Azure.Identity;
using Baton.Cli.Runtime.Text;
using Baton.Core.Runtime.Time;

namespace Baton.Cli.Access.Login;

/// <summary>Keeps access tokens in memory, and renews them. The Azure CLI's credential has no cache, and starts a process.</summary>
internal sealed class EntraTokens(TokenCredential credential)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan RenewBeforeExpiry = TimeSpan.FromMinutes(5);

    /// <summary>A credential may return its old token again, or fail.</summary>
    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(30);

    private readonly Dictionary<Guid, Task<Fetch>> _byAudience = [];
    private readonly Lock _lock = new();

    /// <summary>Without the managed identity: on an Azure VM it would log everybody in as that machine.</summary>
    public static TokenCredential SignedInUser() =>
        new DefaultAzureCredential(new DefaultAzureCredentialOptions { ExcludeManagedIdentityCredential = true });

    /// <summary>A valid token for Baton's application. Concurrent calls share one fetch.</summary>
    /// <exception cref="CannotLookException">There is none.</exception>
    public async Task<string> GetAsync(Guid clientId, CancellationToken ct)
    {
        var fetch = await Current(clientId).WaitAsync(ct);
        return fetch.Token?.Token ?? throw new CannotLookException(
            Printable.Plain($"Could not get an access token for api://{clientId}: {fetch.Failure}"),
            "Run `az login`. While Entra ID is down, use the cluster's keys: see `baton connect --help`.");
    }

    private Task<Fetch> Current(Guid clientId)
    {
        lock (_lock)
        {
            var last = _byAudience.GetValueOrDefault(clientId);
            var done = last is { IsCompletedSuccessfully: true } ? last.Result : null;
            return last is null || Machine.Time.GetUtcNow() >= done?.RenewAt
                ? _byAudience[clientId] = FetchAsync(clientId, done?.Token)
                : last;
        }
    }

    private async Task<Fetch> FetchAsync(Guid clientId, AccessToken? previous)
    {
        using var limit = new Deadline(Timeout, Machine.Time, CancellationToken.None);
        try
        {
            var token = await credential.GetTokenAsync(new TokenRequestContext([$"api://{clientId}/.default"]), limit.Token);
            var due = token.RefreshOn ?? token.ExpiresOn - RenewBeforeExpiry;
            var retry = Machine.Time.GetUtcNow() + RetryInterval;
            return new(token, due > retry ? due : retry, null);
        }
        catch (Exception e) when (e is AuthenticationFailedException or OperationCanceledException)
        {
            // The previous token serves while it is sure to outlast the next attempt. Otherwise a server's 401 would hide this failure.
            var retry = Machine.Time.GetUtcNow() + RetryInterval;
            return previous?.ExpiresOn > retry + RetryInterval
                ? new(previous, retry, null)
                : new(null, retry, e is OperationCanceledException ? "the request timed out." : Cause(e));
        }
    }

    // The default credential lists every source that it has tried, one on a line.
    private static string Cause(Exception failure)
    {
        var lines = failure.Message.Split('\n', StringSplitOptions.TrimEntries);
        return $"{(Array.Find(lines, line => line.Contains("az login", StringComparison.Ordinal)) ?? lines[0]).Trim('-', ' ', '.')}.";
    }

    private sealed record Fetch(AccessToken? Token, DateTimeOffset RenewAt, string? Failure);
}
