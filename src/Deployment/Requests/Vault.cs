using Azure.Security.KeyVault.Secrets;

namespace Baton.Deployment.Requests;

/// <summary>The secrets of a Key Vault, as the user who deploys. Each request is sent once.</summary>
public sealed class Vault(DeploymentDependencies dependencies, string url)
{
    private readonly SecretClient _client =
        new(new Uri(url), dependencies.Credential, JsonApi.Configure(new SecretClientOptions(), dependencies));

    /// <summary>Reads a secret. The value is empty unless the reply is a success; its status is 404 if the vault lacks it.</summary>
    /// <exception cref="DeploymentException">azd has no token.</exception>
    public async Task<(Reply Reply, string Value)> GetAsync(string name, CancellationToken cancellationToken)
    {
        var value = "";
        var reply = await JsonApi.ReplyOfAsync(
            $"GET {Address(name)}",
            async () =>
            {
                var secret = await _client.GetSecretAsync(name, cancellationToken: cancellationToken);

                // A value that was set from a file has that file's line ends.
                value = (secret.Value.Value ?? "").Replace("\r", "", StringComparison.Ordinal).TrimEnd('\n');
                return secret.GetRawResponse();
            },
            cancellationToken);
        return (reply, value);
    }

    /// <summary>Writes a secret with the content type and the expiry of <c>infra/secret.bicep</c>. 0 days are no expiry.</summary>
    /// <exception cref="DeploymentException">azd has no token.</exception>
    public Task<Reply> SetAsync(string name, string value, int expiryDays, CancellationToken cancellationToken)
    {
        var secret = new KeyVaultSecret(name, value) { Properties = { ContentType = "text/plain" } };
        if (expiryDays > 0)
        {
            secret.Properties.ExpiresOn = dependencies.Time.GetUtcNow().AddDays(expiryDays).AddHours(-1);
        }

        return JsonApi.ReplyOfAsync(
            $"PUT {Address(name)}",
            async () => (await _client.SetSecretAsync(secret, cancellationToken)).GetRawResponse(),
            cancellationToken);
    }

    private string Address(string name) => $"{url.TrimEnd('/')}/secrets/{name}";
}
