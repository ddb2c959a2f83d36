using System.Collections.Concurrent;
using System.Net;
using System.Net.Http.Headers;
using System.Text;
using System.Text.Json;
using Baton.Cli.Access.Login;
using Baton.Cli.Runtime.Text;
using Baton.Core.Http.Messages;
using Baton.Core.Http.Routes;
using Baton.Core.Log.Producers;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Json;
using Baton.Core.Runtime.Settings;
using Baton.Core.Runtime.Time;
using Baton.Edge.Connections;
using Baton.Edge.Tls;

namespace Baton.Cli.Runtime.Connections;

/// <summary>
/// The HTTP API of one cluster as the commands call it. An answer is the body of a success; everything else is an exception that says
/// what is wrong and what to do.
/// </summary>
internal sealed class ClusterApi(NamedCluster cluster) : IDisposable
{
    /// <summary>What to do about a rejected TLS handshake.</summary>
    public const string TlsAdvice =
        $"Check the server's certificate, or run `baton connect` with {ClusterProfile.CaOption} and {ClusterProfile.ServerNameOption}.";

    private const string ClientSecret = "client secret", AccessToken = "access token", Password = "password";
    private const string OrToken = $"Or set {ClusterSecrets.TokenVariable} to a superuser's access token.";
    private const int MostBytes = 256 * 1024 * 1024;

    /// <summary>A function app that slept takes some seconds to answer.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan Connect = TimeSpan.FromSeconds(5);

    private readonly ConcurrentDictionary<string, TlsRejection> _tlsRejections = new(StringComparer.Ordinal);

    // It follows no redirect: the key would go along.
    private readonly HttpClient _http = new Connector(Machine.Transport, cluster.Profile.LoadTrust(), Machine.Time)
        .CreateClient(new ConnectionOptions { ConnectTimeout = Connect, UsesProxy = true }, MostBytes);

    /// <summary>The cluster.</summary>
    public NamedCluster Cluster { get; } = cluster;

    /// <summary>The control plane's clock, by its last answer; this machine's before the first.</summary>
    public DateTimeOffset Now { get; private set; } = Machine.Time.GetUtcNow();

    /// <summary>Why the operator changes what this changes, if they say so.</summary>
    public string? Reason { get; init; }

    /// <summary>The probes that failed at the TLS handshake: host and port, and the reason.</summary>
    public IReadOnlyDictionary<string, TlsRejection> TlsRejections => _tlsRejections;

    /// <summary>Whether the gateway gets a password or a token, to which ACLs may apply, instead of the client secret.</summary>
    public bool IsPersonal => Cluster.Profile.Login is not null || ClusterSecrets.Token is not null;

    private string ControlPlane => $"The control plane at {Cluster.Profile.ControlPlane}";

    /// <summary>The access token of the login, or else of the environment; null if there is none.</summary>
    public async Task<string?> TokenAsync(CancellationToken ct) =>
        Cluster.Profile.Login?.Entra is { } clientId ? await Machine.Tokens.GetAsync(clientId, ct) : ClusterSecrets.Token;

    /// <summary>Calls the control plane, with the key that the route needs, or else with an access token.</summary>
    public Task<T> CallAsync<T>(HttpRoute<T> route, CancellationToken cancellationToken) =>
        ControlPlaneAsync(route, TimeSpan.Zero, cancellationToken);

    /// <summary><c>PUT /api/replicate-configuration</c>: the answer, or the operation that runs on.</summary>
    public async Task<(UpdateReplicateConfigurationResponse? Done, string? OperationId)> ConfigureAsync(
        UpdateReplicateConfigurationRequest request, CancellationToken cancellationToken)
    {
        var route = PairRoutes.UpdateReplicateConfiguration.Sending(request).As<JsonElement>();
        var answer = await ControlPlaneAsync(route, TimeSpan.FromMilliseconds(request.WaitMs), cancellationToken);
        var body = JsonSerializer.SerializeToUtf8Bytes(answer);
        return answer.TryGetProperty("outcome", out _)
            ? (Parse<UpdateReplicateConfigurationResponse>(body, ControlPlane), null)
            : (null, Parse<OperationAccepted>(body, ControlPlane).OperationId);
    }

    /// <summary>Reads the route as another cluster does, and throws if the control plane rejects <paramref name="secret"/>.</summary>
    public Task CheckReplicationSecretAsync(string secret, CancellationToken cancellationToken)
    {
        const string name = "replication secret";
        var request = RequestOf(Cluster.RequireControlPlane(), PairRoutes.ReadRouteOfTarget);
        Show(request, "Authorization", $"Bearer {secret}", name);
        return CallAsync(request, ControlPlane, name, Patience, Parse<JsonElement>, cancellationToken);
    }

    /// <summary>Asks a node, or the gateway, with the login, the access token or else the client secret.</summary>
    public Task<T> NodeAsync<T>(Uri node, HttpRoute<T> route, CancellationToken cancellationToken) =>
        ClientAsync(node, route, Parse<T>, cancellationToken);

    /// <summary>Speaks to the gateway as any client does. A body of bytes is sent as record batches, any other as JSON.</summary>
    public Task<T> GatewayAsync<T>(HttpRoute<T> route, CancellationToken cancellationToken) =>
        Cluster.Profile.Gateway is { } gateway
            ? ClientAsync(gateway, route, Parse<T>, cancellationToken)
            : throw new CannotLookException(
                "No gateway address is saved for this cluster.", "Run `baton connect` again with --gateway ADDRESS.");

    /// <summary><c>GET /metrics</c> of a node.</summary>
    public Task<string> MetricsAsync(Uri node, CancellationToken cancellationToken) =>
        ClientAsync(node, StatusRoutes.ReadMetrics, (body, _) => Encoding.UTF8.GetString(body), cancellationToken);

    /// <summary>A GET without a key, for a caller that tells failures apart itself.</summary>
    public Task<HttpResponseMessage> GetAnonymousAsync(Uri address, CancellationToken cancellationToken) =>
        _http.GetAsync(address, HttpCompletionOption.ResponseContentRead, cancellationToken);

    /// <summary>Asks anybody for what needs no key. Null where no answer comes in time.</summary>
    public async Task<HttpResponseMessage?> ProbeAsync(Uri address, TimeSpan patience, CancellationToken cancellationToken)
    {
        using var limit = new Deadline(patience, Machine.Time, cancellationToken);
        try
        {
            return await GetAnonymousAsync(address, limit.Token);
        }
        catch (Exception e) when (e is HttpRequestException or OperationCanceledException && !cancellationToken.IsCancellationRequested)
        {
            if (ConnectFaults.IsTlsRejection(e))
            {
                _tlsRejections[address.Authority] = new(Cause(e), HasExpired: e.GetBaseException() is ExpiredCertificateException);
            }

            return null;
        }
    }

    /// <inheritdoc/>
    public void Dispose() => _http.Dispose();

    private async Task<T> ClientAsync<T>(Uri server, HttpRoute route, Func<byte[], string, T> parse, CancellationToken cancellationToken)
    {
        var (authorization, name) = await AuthorizationAsync(server, cancellationToken);
        var request = RequestOf(server, route);
        Show(request, "Authorization", authorization, name);
        AddAuthor(request);
        var who = server == Cluster.Profile.Gateway ? "gateway" : "node";
        return await CallAsync(request, $"The {who} at {server}", name, Patience, parse, cancellationToken);
    }

    // A login never falls back to the client secret: the person would act as the superuser without knowing it.
    private async Task<(string Header, string Name)> AuthorizationAsync(Uri server, CancellationToken ct)
    {
        if (!IsPersonal)
        {
            var secret = Cluster.Secrets.ClientSecret ?? throw new CannotLookException("This needs the cluster's client secret.",
                $"Set {ClusterSecrets.ClientSecretVariable}, or connect the cluster with a file that has it. {OrToken}");
            return ($"Bearer {secret}", ClientSecret);
        }

        PersonalLogin.RequireTls(server);
        if (Cluster.Profile.Login?.User is { } user)
        {
            var password = Cluster.Secrets.Password ?? throw Unset(SavedPasswords.Variable);
            return ($"Basic {Convert.ToBase64String(Encoding.UTF8.GetBytes($"{user}:{password}"))}", Password);
        }

        return ($"Bearer {await TokenAsync(ct) ?? throw Unset(ClusterSecrets.TokenVariable)}", AccessToken);

        static CannotLookException Unset(string variable) => new($"This login needs {variable}.", "Set it, or run `baton login` again.");
    }

    // A key comes first, so that a promotion never depends on the issuer.
    private async Task<T> ControlPlaneAsync<T>(HttpRoute<T> route, TimeSpan wait, CancellationToken cancellationToken)
    {
        var (server, secrets) = (Cluster.RequireControlPlane(), Cluster.Secrets);
        var admin = route.Caller == Caller.AdminKey;
        var (key, name) = admin ? (secrets.AdminKey, "admin key") : (secrets.FunctionKey ?? secrets.AdminKey, "function key");
        var request = RequestOf(server, route);
        if (key is not null)
        {
            Show(request, "x-functions-key", key, name);
        }
        else if (await TokenAsync(cancellationToken) is { } token)
        {
            PersonalLogin.RequireTls(server);
            name = AccessToken;
            request.RequestUri = new Uri(server, HttpRoute.BearerPrefix[1..] + route.Target[HttpRoute.ApiPrefix.Length..]);
            Show(request, "Authorization", $"Bearer {token}", name);
        }
        else
        {
            var variable = admin ? ClusterSecrets.AdminKeyVariable : ClusterSecrets.FunctionKeyVariable;
            throw new CannotLookException($"This needs the cluster's {name}, and there is none in {secrets.Origin}.",
                $"Add it there, or set {variable} for a cluster without a file.");
        }

        AddAuthor(request);
        return await CallAsync(request, ControlPlane, name, wait + Patience, Parse<T>, cancellationToken);
    }

    private void AddAuthor(HttpRequestMessage request)
    {
        if (request.Method != HttpMethod.Get)
        {
            request.Headers.Add(BatonHeaders.By, HeaderText.Of($"{Environment.UserName}@{Environment.MachineName}"));
            if (Reason is not null)
            {
                request.Headers.Add(BatonHeaders.Reason, HeaderText.Of(Reason));
            }
        }
    }

    private static HttpRequestMessage RequestOf(Uri server, HttpRoute route) =>
        new(route.Method, new Uri(server, route.RelativeTarget)) { Content = ContentOf(route.Body) };

    // With its length: the Functions host drops bodies without one.
    private static ByteArrayContent? ContentOf(object? body) => body switch
    {
        null => null,
        RawBody raw => new ByteArrayContent(raw.Bytes) { Headers = { ContentType = new MediaTypeHeaderValue(KafkaBatch.MediaType) } },
        _ => new ByteArrayContent(JsonSerializer.SerializeToUtf8Bytes(body, body.GetType(), BatonJson.Options))
        {
            Headers = { ContentType = new MediaTypeHeaderValue("application/json") },
        },
    };

    private void Show(HttpRequestMessage request, string header, string secret, string name)
    {
        if (secret.Any(c => !char.IsAscii(c) || char.IsControl(c)) || !request.Headers.TryAddWithoutValidation(header, secret))
        {
            throw new CannotLookException(
                $"The {name} from {OriginOf(name)} has invalid characters.", "Check that it was copied correctly.");
        }
    }

    private async Task<T> CallAsync<T>(
        HttpRequestMessage request,
        string who,
        string key,
        TimeSpan patience,
        Func<byte[], string, T> parse,
        CancellationToken cancellationToken)
    {
        using var limit = new Deadline(patience, Machine.Time, cancellationToken);
        try
        {
            using (request)
            using (var response = await _http.SendAsync(request, limit.Token))
            {
                var body = await response.Content.ReadAsByteArrayAsync(limit.Token);
                Now = response.Headers.Date ?? Now;
                return response.IsSuccessStatusCode ? parse(body, who) : throw Refusal(response, body, who, key);
            }
        }
        catch (HttpRequestException e) when (ConnectFaults.IsTlsRejection(e))
        {
            throw new NoAnswerException($"{who} failed the TLS handshake: {Cause(e)}.", TlsAdvice);
        }
        catch (HttpRequestException e)
        {
            throw new NoAnswerException(
                $"{who} is unreachable: {Cause(e)}.", "Check the address, and that it is running. `baton doctor` runs more checks.");
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw new NoAnswerException(
                $"{who} did not respond within {Lines.Span(patience.TotalMilliseconds)}.", "Try again. `baton doctor` runs more checks.");
        }
    }

    private static T Parse<T>(byte[] body, string who)
    {
        try
        {
            return JsonSerializer.Deserialize<T>(body, BatonJson.Options) ?? throw new JsonException();
        }
        catch (JsonException)
        {
            throw new CannotLookException(
                $"{who} returned an unexpected response.", "Check the address, and that the CLI and the cluster have the same version.");
        }
    }

    private Exception Refusal(HttpResponseMessage response, byte[] body, string who, string key)
    {
        var status = (int)response.StatusCode;
        if (response.StatusCode is HttpStatusCode.Unauthorized or HttpStatusCode.Forbidden
            && ProblemIn(body) is null or { Code: nameof(ApiErrorCode.Unauthorized) })
        {
            var advice = key switch
            {
                AccessToken => $"Get a new one, and check the cluster's Oidc settings. The response: {ProblemIn(body)?.Detail ?? "none"}.",
                Password => "Check the user's name and password, and run `baton login` again.",
                ClientSecret => $"Replace it with the correct one. {OrToken}",
                _ => "Replace it with the correct one.",
            };
            return new CannotLookException($"{who} rejected the {key} from {OriginOf(key)}.", advice)
            {
                IsSecretRejected = true,
            };
        }

        return (ProblemIn(body), status) switch
        {
            (_, >= 300 and < 400) => new CannotLookException(
                $"{who} redirected to {Printable.Plain($"{response.Headers.Location}")}.",
                "If you trust that address, connect the cluster with it."),
            ({ } problem, 408 or 429 or >= 500) =>
                new NoAnswerException($"{who} is temporarily unavailable: {problem.Detail}", "Try again.")
                {
                    Detail = problem.Detail,
                },
            (null, 408 or 429 or >= 500) => new NoAnswerException(
                $"{who} returned HTTP {status}.", "Try again, or see its log for the cause."),
            ({ } problem, _) => new RefusedException(problem.Detail) { Code = problem.Code },
            _ => new CannotLookException(
                $"{who} returned HTTP {status} with an unexpected body.",
                "Check the address, and that the CLI and the cluster have the same version."),
        };
    }

    private string OriginOf(string key) => key switch
    {
        AccessToken => Cluster.Profile.Login?.Entra is null ? ClusterSecrets.TokenVariable : "Entra ID",
        Password => Printable.Plain($"the {Cluster.Profile.Login!.Describe()}"),
        _ => Cluster.Secrets.Origin,
    };

    private static Problem? ProblemIn(byte[] body)
    {
        try
        {
            return JsonSerializer.Deserialize<Problem>(body, BatonJson.Options) is { Detail: not null, Code: not null } problem
                ? problem with { Detail = Printable.Plain(problem.Detail) }
                : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }

    private static string Cause(Exception failure)
    {
        while (failure.InnerException is { } inner)
        {
            failure = inner;
        }

        return KeysInText.Hide(failure.Message.Split('\n', 2)[0].Trim().TrimEnd('.'));
    }
}

/// <summary>Why a TLS handshake failed, and whether that is because the server's certificate has expired.</summary>
internal sealed record TlsRejection(string Cause, bool HasExpired);

/// <summary>Nobody answered, or only that it is not possible now: the same may succeed a moment later.</summary>
internal sealed class NoAnswerException(string problem, string advice) : CannotLookException(problem, advice)
{
    /// <summary>The reason that the API gave; null if it gave none.</summary>
    public string? Detail { get; init; }
}

/// <summary>The cluster has understood, and says no.</summary>
internal sealed class RefusedException(string detail) : Exception(detail)
{
    /// <summary>The API's error code; null where the command itself refuses.</summary>
    public string? Code { get; init; }

    /// <summary>The message already suggests what the user may have meant.</summary>
    public bool HasSuggestion { get; init; }

    /// <summary>The same with the name that the user has typed in place of the stored one that the command has sent.</summary>
    public RefusedException WithName(string stored, string name) =>
        new(Message.Replace(stored, name, StringComparison.Ordinal)) { Code = Code, HasSuggestion = HasSuggestion };
}
