namespace Baton.TestLibrary;

/// <summary>A request to a <see cref="ModelAccount"/>, or an operation in a transaction, with its address taken apart.</summary>
internal sealed class StorageRequest
{
    private readonly Dictionary<string, string> _query = new(StringComparer.Ordinal);
    private readonly Dictionary<string, string> _headers;

    public StorageRequest(string method, Uri address, Dictionary<string, string> headers, ReadOnlyMemory<byte> body)
    {
        (Method, _headers, Body) = (method, headers, body);
        var parts = address.AbsolutePath.Split('/', 3);
        Account = parts[1];
        Path = parts.Length > 2 ? Uri.UnescapeDataString(parts[2]) : "";
        foreach (var pair in address.Query.TrimStart('?').Split('&', StringSplitOptions.RemoveEmptyEntries))
        {
            var sides = pair.Split('=', 2);
            _query[Uri.UnescapeDataString(sides[0])] = sides.Length > 1 ? Uri.UnescapeDataString(sides[1]) : "";
        }
    }

    public string Method { get; }

    public string Account { get; }

    /// <summary>What follows the account and its slash, unescaped.</summary>
    public string Path { get; }

    public ReadOnlyMemory<byte> Body { get; }

    public IEnumerable<string> HeaderNames => _headers.Keys;

    public static StorageRequest Of(HttpRequestMessage request, ReadOnlyMemory<byte> body)
    {
        var headers = new Dictionary<string, string>(16, StringComparer.OrdinalIgnoreCase);
        foreach (var (name, value) in request.Headers.NonValidated)
        {
            headers[name] = value.ToString();
        }

        if (request.Content is { } content && content.Headers.NonValidated.TryGetValues("Content-Type", out var type))
        {
            headers["Content-Type"] = type.ToString();
        }

        return new StorageRequest(request.Method.Method, request.RequestUri!, headers, body);
    }

    public string? Header(string name) => _headers.GetValueOrDefault(name);

    public string? Query(string name) => _query.GetValueOrDefault(name);

    public StorageRefusal NotModelled() => StorageRefusal.NotModelled($"{Method} /{Path}?{string.Join('&', _query.Keys)}");
}
