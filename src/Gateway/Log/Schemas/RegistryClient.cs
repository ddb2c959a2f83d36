using System.Net.Http.Headers;
using System.Text;
using System.Text.Json;
using Baton.Core.Runtime.Json;
using Baton.Edge.Connections;

namespace Baton.Gateway.Log.Schemas;

/// <summary>Calls Confluent's REST API. It follows no redirect, so it calls only the operator's address.</summary>
internal sealed class RegistryClient : IDisposable
{
    private readonly HttpClient _http;

    public RegistryClient(Connector connector, string address, string user, string password)
    {
        var root = new Uri($"{address.TrimEnd('/')}/");
        NamesContext = root.Segments is [.., "contexts/", _];
        _http = connector.CreateClient(new ConnectionOptions { UsesProxy = !root.IsLoopback }, 2 * SchemaLookup.MaxChars);
        _http.BaseAddress = root;
        if (user.Length > 0)
        {
            var encoded = Convert.ToBase64String(Encoding.UTF8.GetBytes($"{user}:{password}"));
            _http.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Basic", encoded);
        }
    }

    /// <summary>The address ends with <c>/contexts/.name</c>, so the registry confines each request to that context.</summary>
    public bool NamesContext { get; }

    /// <exception cref="HttpRequestException">The registry is unreachable, or has rejected the request.</exception>
    /// <exception cref="JsonException">The response is no <typeparamref name="T"/>.</exception>
    public async Task<T> GetAsync<T>(string path, CancellationToken ct)
    {
        var body = await _http.GetByteArrayAsync(new Uri(path, UriKind.Relative), ct);
        return JsonSerializer.Deserialize<T>(body, BatonJson.RequestOptions) ?? throw new JsonException();
    }

    public void Dispose() => _http.Dispose();
}
