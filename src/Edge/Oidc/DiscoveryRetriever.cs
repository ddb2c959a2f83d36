using Baton.Edge.Connections;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Microsoft.IdentityModel.Protocols;
using Microsoft.IdentityModel.Protocols.OpenIdConnect;
using Microsoft.IdentityModel.Tokens;

namespace Baton.Edge.Oidc;

/// <summary>
/// How IdentityModel reads the issuer's discovery document and keys: through the <see cref="Connector"/>, with a timeout, and only over
/// https. It keeps the last failure, which the ConfigurationManager hides once it has keys.
/// </summary>
public sealed partial class DiscoveryRetriever(
    IOptions<OidcSettings> settings, Connector connector, TimeProvider time, ILogger<DiscoveryRetriever> log)
    : IConfigurationRetriever<OpenIdConnectConfiguration>, IDocumentRetriever, IDisposable
{
    private const int MaxDocumentBytes = 1024 * 1024;

    /// <summary>For both documents. Below the 10 s that kafkajs allows for a login.</summary>
    private static readonly TimeSpan FetchTimeout = TimeSpan.FromSeconds(5);

    private readonly HttpClient _http = connector.CreateClient(
        new ConnectionOptions { UsesProxy = settings.Value.DiscoveryUrl()?.IsLoopback != true }, MaxDocumentBytes);

    private volatile string? _failure;

    /// <summary>Why the latest fetch has failed; null if it has not.</summary>
    public string? Failure => _failure;

    /// <inheritdoc/>
    public async Task<OpenIdConnectConfiguration> GetConfigurationAsync(
        string address, IDocumentRetriever retriever, CancellationToken cancel)
    {
        try
        {
            using var timeout = new CancellationTokenSource(FetchTimeout, time);
            var configuration = await OpenIdConnectConfigurationRetriever.GetAsync(address, retriever, timeout.Token).ConfigureAwait(false);
            Check(configuration);
            _failure = null;
            return configuration;
        }
        catch (Exception e)
        {
            var reason = e is OperationCanceledException ? "no response in time" : e.Message;
            if (reason != _failure)
            {
                LogFailed(log, address, reason);
            }

            _failure = reason;
            throw;
        }
    }

    /// <inheritdoc/>
    public Task<string> GetDocumentAsync(string address, CancellationToken cancel) =>
        Uri.TryCreate(address, UriKind.Absolute, out var url) && OidcSettings.IsSecure(url)
        && (url.Scheme == Uri.UriSchemeHttps || settings.Value.DiscoveryUrl()!.IsLoopback)
            ? _http.GetStringAsync(url, cancel)
            : throw new InvalidDataException("its jwks_uri is not an https address");

    /// <inheritdoc/>
    public void Dispose() => _http.Dispose();

    [LoggerMessage(
        Level = LogLevel.Warning, Message = "Failed to fetch the signing keys of {Url}: {Reason}. Known keys stay in force; will retry")]
    private static partial void LogFailed(ILogger log, string url, string reason);

    private void Check(OpenIdConnectConfiguration configuration)
    {
        if (!settings.Value.Issuers().Contains(configuration.Issuer, StringComparer.Ordinal))
        {
            throw new InvalidDataException($"its issuer is '{configuration.Issuer}', which Oidc:Issuer does not name");
        }

        if (!configuration.SigningKeys.OfType<AsymmetricSecurityKey>().Any())
        {
            throw new InvalidDataException($"its jwks_uri '{configuration.JwksUri}' has no public signing key");
        }
    }
}
