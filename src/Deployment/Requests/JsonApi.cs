using System.Text.Json.Nodes;
using Azure;
using Azure.Core;
using Azure.Core.Pipeline;
using Azure.Identity;

namespace Baton.Deployment.Requests;

/// <summary>Requests to one service. Each is sent once, and ends within a minute: callers decide what to repeat.</summary>
public sealed class JsonApi
{
    /// <summary>Resource Manager in the public cloud.</summary>
    public const string PublicResourceManager = "https://management.azure.com";

    private readonly HttpPipeline _pipeline;
    private readonly string _url;
    private readonly HttpHeader? _login;

    /// <summary>A service that takes its login in a header, or needs none.</summary>
    public JsonApi(DeploymentDependencies dependencies, string url, HttpHeader? login = null)
        : this(dependencies, url, []) => _login = login;

    private JsonApi(DeploymentDependencies dependencies, string url, HttpPipelinePolicy[] policies)
    {
        _pipeline = HttpPipelineBuilder.Build(Configure(new Options(), dependencies), policies);
        _url = url.TrimEnd('/');
    }

    /// <summary>Azure Resource Manager, as the user who deploys. Paths are resource ids with an <c>api-version</c>.</summary>
    public static JsonApi ResourceManager(DeploymentDependencies dependencies, string url = PublicResourceManager) =>
        new(dependencies, url, [new BearerTokenAuthenticationPolicy(dependencies.Credential, $"{url.TrimEnd('/')}/.default")]);

    /// <summary>Sends a GET.</summary>
    /// <inheritdoc cref="SendAsync"/>
    public Task<Reply> GetAsync(string path, CancellationToken cancellationToken) =>
        SendAsync(RequestMethod.Get, path, null, cancellationToken);

    /// <summary>Sends a request to a path, which begins with a slash and may have a query.</summary>
    /// <exception cref="DeploymentException">azd has no token.</exception>
    public Task<Reply> SendAsync(RequestMethod method, string path, JsonNode? body, CancellationToken cancellationToken) => ReplyOfAsync(
        $"{method} {_url}{path}",
        async () =>
        {
            using var message = _pipeline.CreateMessage();
            message.Request.Method = method;
            message.Request.Uri.Reset(new Uri(_url + path));
            if (_login is { } login)
            {
                message.Request.Headers.Add(login);
            }

            if (body is not null)
            {
                message.Request.Headers.Add(HttpHeader.Common.JsonContentType);
                message.Request.Content = body.ToJsonString();
            }

            await _pipeline.SendAsync(message, cancellationToken);
            return message.Response;
        },
        cancellationToken);

    internal static T Configure<T>(T options, DeploymentDependencies dependencies)
        where T : ClientOptions
    {
        options.Transport = new HttpClientTransport(dependencies.Http);
        options.Retry.MaxRetries = 0;
        options.Retry.NetworkTimeout = TimeSpan.FromMinutes(1);
        return options;
    }

    internal static async Task<Reply> ReplyOfAsync(string request, Func<Task<Response>> sendAsync, CancellationToken cancellationToken)
    {
        try
        {
            var response = await sendAsync();
            return new(request, response.Status, response.Content.ToString());
        }
        catch (RequestFailedException e)
        {
            return new(request, e.Status, e.GetRawResponse()?.Content.ToString() ?? e.GetBaseException().Message);
        }
        catch (Exception e) when (e is IOException or OperationCanceledException && !cancellationToken.IsCancellationRequested)
        {
            return new(request, 0, e.Message);
        }
        catch (AuthenticationFailedException e)
        {
            throw new DeploymentException($"azd has no token for Azure. Run: azd auth login\n{e.Message}", e);
        }
    }

    private sealed class Options : ClientOptions;
}
