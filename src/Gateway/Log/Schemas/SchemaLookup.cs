using System.Globalization;
using System.Net;
using System.Text.Json;
using System.Text.Json.Nodes;
using Baton.Core.Runtime.Json;

namespace Baton.Gateway.Log.Schemas;

/// <summary>A schema id, and the subject of the keys or values that have it: <c>orders-key</c> or <c>orders-value</c>.</summary>
internal readonly record struct SchemaKey(int Id, string Subject);

/// <summary>
/// Reads one schema with its references.
/// <para>
/// Each context of Confluent's registry has its own ids. Given a subject, the registry looks for the id under that subject in the default
/// context, then in the other contexts, and at last under any subject of the default context. It returns the first that it finds, so this
/// class checks that no other context has an equal claim.
/// </para>
/// </summary>
internal sealed class SchemaLookup(RegistryClient registry, SchemaKey key, CancellationToken ct)
{
    public const int MaxChars = 1024 * 1024;

    private const int MaxReferences = 100, MaxContexts = 32, MaxSubjectLength = 1_000;
    private const string NameTheContext = "end Gateway:SchemaRegistryUrl with /contexts/.<name>, or /contexts/. for the default";

    private readonly List<string> _sources = [];
    private readonly HashSet<SubjectVersion> _seen = [];
    private int _chars;
    private bool _asksForDescriptors;

    /// <summary>The schema's type, and its text after those of all that it references.</summary>
    /// <exception cref="HttpRequestException">The registry is unreachable, or has rejected a request.</exception>
    /// <exception cref="JsonException">A response is no schema.</exception>
    /// <exception cref="InvalidDataException">The schema exceeds a limit, is ambiguous or cannot be used.</exception>
    public async Task<(string? Type, List<string> Sources)> ReadAsync()
    {
        var path = PathOfId("", registry.NamesContext ? null : key.Subject);
        var root = await registry.GetAsync<RegistryDocument>(path, ct);
        var context = registry.NamesContext ? "" : await FindContextAsync(root);
        if (root.RuleSet?.EncodingRules?.Any(rule => rule is { Disabled: false }) == true)
        {
            throw new InvalidDataException("a rule of its schema encrypts or otherwise encodes it");
        }

        // JSON is decoded without its schema. Some registries reject format=serialized for other types than Protobuf.
        _asksForDescriptors = root.SchemaType == "PROTOBUF";
        if (root.SchemaType != "JSON")
        {
            await AddAsync(await ReadDescriptorAsync(path) ?? root, context);
        }

        return (root.SchemaType, _sources);
    }

    /// <summary>The prefix of a qualified subject, such as <c>:.prod:</c>. It is empty in the default context.</summary>
    private static string ContextOf(string? subject) =>
        subject is [':', '.', ..] && subject.IndexOf(':', 2) is > 2 and var end ? subject[..(end + 1)] : "";

    private static InvalidDataException Ambiguous() => new($"several contexts of the schema registry have this id: {NameTheContext}");

    private static string PathOf(SubjectVersion reference) => reference.Subject is "." or ".." or { Length: > MaxSubjectLength }
        ? throw new InvalidDataException("the schema references an invalid subject")
        : string.Create(
            CultureInfo.InvariantCulture, $"subjects/{Uri.EscapeDataString(reference.Subject)}/versions/{reference.Version}?deleted=true");

    private static string With(string path, string parameter) =>
        $"{path}{(path.Contains('?', StringComparison.Ordinal) ? '&' : '?')}{parameter}";

    private string PathOfId(string resource, string? subject) =>
        string.Create(CultureInfo.InvariantCulture, $"schemas/ids/{key.Id}{resource}")
        + (subject is null ? "" : $"?subject={Uri.EscapeDataString(subject)}");

    private async Task<string> FindContextAsync(RegistryDocument root)
    {
        var others = (await ListAsync<string>("contexts") ?? []).Where(name => name is ['.', _, ..]).Select(name => $":{name}:").ToList();
        if (others.Count > MaxContexts)
        {
            throw new InvalidDataException($"the schema registry has more than {MaxContexts} contexts: {NameTheContext}");
        }

        // A registry that has just one context may say nothing of the subject, and nothing depends on it.
        var subjects = others.Count == 0 && root.References is not { Count: > 0 } ? null : await SubjectsOfAsync(root);
        var context = ContextOf(subjects?.FirstOrDefault() ?? root.Subject);
        var rivals = await FindInAsync(others, key.Subject);
        if (subjects is null && rivals.Count > 0)
        {
            context = rivals[0].Context;
        }
        else if (rivals.Count == 0 && subjects?.Contains(context + key.Subject, StringComparer.Ordinal) == false)
        {
            // No context has the id under the topic's subject, as when subjects are named after records.
            rivals = await FindInAsync(others, "");
        }

        // Schema linking copies a schema with its id. Equal references can still mean different schemas in two contexts.
        var isCertain = rivals.TrueForAll(rival =>
            rival.Document.Schema == root.Schema && (rival.Context == context || root.References is not { Count: > 0 }));
        return isCertain ? context : throw Ambiguous();
    }

    /// <summary>Null if the registry does not say. Only recent versions of Confluent's name the subject beside the schema.</summary>
    private async Task<List<string>?> SubjectsOfAsync(RegistryDocument root) => root.Subject is { } subject
        ? [subject]
        : (await ListAsync<SubjectVersion>(With(PathOfId("/versions", key.Subject), "deleted=true")))?.ConvertAll(found => found.Subject);

    private async Task<List<(string Context, RegistryDocument Document)>> FindInAsync(List<string> contexts, string subject)
    {
        var documents = await Task.WhenAll(contexts.Select(context => FindAsync(PathOfId("", context + subject))));
        return [.. contexts.Zip(documents).Where(pair => IsIn(pair.First, pair.Second)).Select(pair => (pair.First, pair.Second!))];

        bool IsIn(string context, RegistryDocument? document) => document is not null
            && (document.Subject is not { } found || (subject.Length == 0 ? ContextOf(found) == context : found == context + subject));
    }

    private async Task<RegistryDocument?> FindAsync(string path)
    {
        try
        {
            return await registry.GetAsync<RegistryDocument>(path, ct);
        }
        catch (HttpRequestException e) when (e.StatusCode is HttpStatusCode.NotFound or HttpStatusCode.Forbidden)
        {
            // A context that these credentials may not read is not the one of this cluster.
            return null;
        }
    }

    /// <summary>Null if the registry has no such resource, or these credentials may not read it.</summary>
    private async Task<List<T>?> ListAsync<T>(string path)
    {
        try
        {
            var list = await registry.GetAsync<JsonNode>(path, ct) as JsonArray;
            return list?.Deserialize<List<T?>>(BatonJson.RequestOptions)?.OfType<T>().ToList();
        }
        catch (HttpRequestException e) when (e.StatusCode is HttpStatusCode.NotImplemented
            or (< HttpStatusCode.InternalServerError and not (HttpStatusCode.TooManyRequests or HttpStatusCode.RequestTimeout)))
        {
            return null;
        }
    }

    /// <summary>Null if the text must be used instead.</summary>
    private async Task<RegistryDocument?> ReadDescriptorAsync(string path)
    {
        if (!_asksForDescriptors)
        {
            return null;
        }

        try
        {
            // Apicurio sends the descriptor's bytes as if they were UTF-8, which loses some. Karapace sends a reference as text.
            var document = await registry.GetAsync<RegistryDocument>(With(path, "format=serialized"), ct);
            _asksForDescriptors = ProtobufSchema.IsDescriptor(document.Schema);
            return _asksForDescriptors ? document : null;
        }
        catch (HttpRequestException e) when (e.StatusCode is not null)
        {
            // Karapace fails to serialize a schema with references. Any other failure recurs in the request for the text.
            _asksForDescriptors = false;
            return null;
        }
    }

    private async Task AddAsync(RegistryDocument document, string context)
    {
        _chars += document.Schema.Length;
        if (_chars > MaxChars || _seen.Count > MaxReferences)
        {
            throw new InvalidDataException($"the schema has more than {MaxChars} characters or {MaxReferences} references");
        }

        // A reference without a context is in that of the schema that has it.
        var references = (document.References ?? []).OfType<SubjectVersion>().Select(reference =>
            reference.Subject is [':', '.', ..] ? reference : reference with { Subject = context + reference.Subject });
        foreach (var reference in references.Where(_seen.Add))
        {
            var (path, expected) = (PathOf(reference), ContextOf(reference.Subject));
            var referenced = await ReadDescriptorAsync(path) ?? await registry.GetAsync<RegistryDocument>(path, ct);

            // The registry searches the other contexts for a subject that the default context lacks.
            if (!registry.NamesContext && expected.Length == 0 && ContextOf(referenced.Subject).Length > 0)
            {
                throw new InvalidDataException("only another context of the schema registry has a schema that it references");
            }

            await AddAsync(referenced, expected);
        }

        _sources.Add(document.Schema);
    }
}
