using System.Globalization;
using System.Net.Http.Headers;
using System.Text;
using System.Text.Json;
using Baton.Core.Api;
using Baton.Edge.Connections;

namespace Baton.Gateway.Schemas;

/// <summary>Reads schemas through Confluent's REST API. It follows no redirect, so it calls only the operator's address.</summary>
internal sealed class RegistryClient : IDisposable
{
    private const int MaxChars = 1024 * 1024, MaxReferences = 100;

    private readonly HttpClient _http;

    public RegistryClient(Connector connector, string address, string user, string password)
    {
        var root = new Uri($"{address.TrimEnd('/')}/");
        _http = connector.CreateClient(new ConnectionOptions { UsesProxy = !root.IsLoopback }, 2 * MaxChars);
        _http.BaseAddress = root;
        if (user.Length > 0)
        {
            var encoded = Convert.ToBase64String(Encoding.UTF8.GetBytes($"{user}:{password}"));
            _http.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Basic", encoded);
        }
    }

    /// <summary>The schema's type, and its text after those of all that it references.</summary>
    /// <exception cref="HttpRequestException">The registry is unreachable, or has rejected a request.</exception>
    /// <exception cref="JsonException">A response is no schema.</exception>
    /// <exception cref="InvalidDataException">The schema exceeds a limit.</exception>
    public async Task<(string? Type, List<string> Sources)> ReadAsync(int id, CancellationToken ct)
    {
        var path = string.Create(CultureInfo.InvariantCulture, $"schemas/ids/{id}");
        var root = await GetAsync(path, ct);
        var (sources, seen, chars) = (new List<string>(), new HashSet<Reference>(), 0);

        // Some registries reject this format for other types. JSON is decoded without its schema.
        var format = root.SchemaType == "PROTOBUF" ? "?format=serialized" : "";
        if (root.SchemaType != "JSON")
        {
            await AddAsync(format.Length == 0 ? root : await GetAsync(path + format, ct));
        }

        return (root.SchemaType, sources);

        async Task AddAsync(Document document)
        {
            chars += document.Schema.Length;
            if (chars > MaxChars || seen.Count > MaxReferences)
            {
                throw new InvalidDataException($"the schema has more than {MaxChars} characters or {MaxReferences} references");
            }

            foreach (var reference in (document.References ?? []).OfType<Reference>().Where(seen.Add))
            {
                await AddAsync(await GetAsync(PathOf(reference) + format, ct));
            }

            sources.Add(document.Schema);
        }
    }

    public void Dispose() => _http.Dispose();

    private static string PathOf(Reference reference) => reference.Subject is "." or ".." or { Length: > 1_000 }
        ? throw new InvalidDataException("the schema references an invalid subject")
        : string.Create(CultureInfo.InvariantCulture, $"subjects/{Uri.EscapeDataString(reference.Subject)}/versions/{reference.Version}");

    private async Task<Document> GetAsync(string path, CancellationToken ct)
    {
        var body = await _http.GetByteArrayAsync(new Uri(path, UriKind.Relative), ct);
        return JsonSerializer.Deserialize<Document>(body, BatonJson.RequestOptions) ?? throw new JsonException();
    }

    private sealed record Document(string Schema, string? SchemaType = null, IReadOnlyList<Reference?>? References = null);

    private sealed record Reference(string Subject, int Version);
}
