using System.Net;
using System.Text.Json;
using Baton.Core.Runtime.Text;
using Baton.Core.Runtime.Time;
using Baton.Edge.Connections;
using Baton.Gateway.Runtime;
using Microsoft.Extensions.Options;

namespace Baton.Gateway.Log.Schemas;

/// <summary>
/// The registry's schemas by id and subject. After the registry has failed to respond, it is not asked for a while, and cached
/// schemas stay in use. Readers see the reasons, so these name neither its address nor its credentials.
/// </summary>
internal sealed class SchemaCache(Connector connector, IOptions<GatewaySettings> settings, TimeProvider time) : IDisposable
{
    private const int MaxChars = 4 * 1024 * 1024, MinEntryChars = 1024;

    private static readonly TimeSpan LookupTimeout = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan FailureLifetime = TimeSpan.FromSeconds(10), OutageLifetime = TimeSpan.FromMinutes(1);

    /// <summary>A registry that has lost its data issues the ids again.</summary>
    private static readonly TimeSpan Lifetime = TimeSpan.FromMinutes(5);

    private static readonly RegisteredSchema NoRegistry = RegisteredSchema.Failed(PayloadText.NoRegistry);

    private readonly RegistryClient? _registry = settings.Value.SchemaRegistryUrl is { Length: > 0 } address
        ? new RegistryClient(connector, address, settings.Value.SchemaRegistryUser, settings.Value.SchemaRegistryPassword)
        : null;

    private readonly Lock _gate = new();
    private readonly OrderedDictionary<SchemaKey, Entry> _entries = [];
    private int _chars;
    private Entry? _outage;

    /// <summary>Null if the registry must be asked.</summary>
    public RegisteredSchema? Find(SchemaKey key)
    {
        lock (_gate)
        {
            var entry = _entries.GetValueOrDefault(key);
            return _registry is null ? NoRegistry : IsFresh(entry) || IsFresh(_outage) ? (entry ?? _outage)!.Schema : null;
        }
    }

    /// <summary>Asks the registry for an id that <see cref="Find"/> lacks.</summary>
    public async Task<RegisteredSchema> LoadAsync(SchemaKey key, CancellationToken ct)
    {
        using var deadline = new Deadline(LookupTimeout, time, ct);
        try
        {
            var (type, sources) = await new SchemaLookup(_registry!, key, deadline.Token).ReadAsync();
            return Keep(key, RegisteredSchema.Parse(type, sources), Lifetime, sources.Sum(source => source.Length));
        }
        catch (OperationCanceledException) when (!ct.IsCancellationRequested)
        {
            return BeginOutage(key, $"the schema registry did not respond within {LookupTimeout.Seconds} s", OutageLifetime);
        }
        catch (HttpRequestException e) when (e is { StatusCode: null, HttpRequestError: not HttpRequestError.ConfigurationLimitExceeded })
        {
            return BeginOutage(key, $"the schema registry is unreachable ({e.HttpRequestError})", FailureLifetime);
        }
        catch (Exception e) when (e is HttpRequestException or JsonException or InvalidDataException)
        {
            return Keep(key, RegisteredSchema.Failed(ReasonOf(e)), FailureLifetime, chars: 0);
        }
    }

    public void Dispose() => _registry?.Dispose();

    private static string ReasonOf(Exception failure) => failure switch
    {
        HttpRequestException { StatusCode: HttpStatusCode.NotFound } => "the schema registry lacks this id, or a schema that it references",
        HttpRequestException { StatusCode: HttpStatusCode.Unauthorized or HttpStatusCode.Forbidden } =>
            "the schema registry denied access: check Gateway:SchemaRegistryUser and Gateway:SchemaRegistryPassword",
        HttpRequestException { StatusCode: { } status } => $"the schema registry responded with HTTP {status:D}",
        HttpRequestException => "the schema is too large",
        JsonException => "the schema registry's response is no schema: check Gateway:SchemaRegistryUrl",
        _ => failure.Message,
    };

    private bool IsFresh(Entry? entry) => entry is not null && time.GetElapsedTime(entry.LoadedAt) < entry.FreshFor;

    private RegisteredSchema BeginOutage(SchemaKey key, string reason, TimeSpan lifetime)
    {
        lock (_gate)
        {
            _outage = new Entry(RegisteredSchema.Failed(reason), time.GetTimestamp(), lifetime, 0);
            return _entries.GetValueOrDefault(key, _outage).Schema;
        }
    }

    private RegisteredSchema Keep(SchemaKey key, RegisteredSchema schema, TimeSpan lifetime, int chars)
    {
        var entry = new Entry(schema, time.GetTimestamp(), lifetime, Math.Max(chars, MinEntryChars));
        lock (_gate)
        {
            _chars += entry.Chars - (_entries.Remove(key, out var replaced) ? replaced.Chars : 0);
            _entries.Add(key, entry);
            while (_chars > MaxChars)
            {
                _chars -= _entries.GetAt(0).Value.Chars;
                _entries.RemoveAt(0);
            }
        }

        return schema;
    }

    private sealed record Entry(RegisteredSchema Schema, long LoadedAt, TimeSpan FreshFor, int Chars);
}
