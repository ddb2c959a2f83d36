namespace Baton.Gateway.Log.Schemas;

/// <summary>A registry's response with one schema.</summary>
/// <param name="Schema">Its text.</param>
/// <param name="SchemaType">Left out for Avro.</param>
/// <param name="References">The schemas that it imports.</param>
/// <param name="Subject">Outside the default context, it begins with the context, as in <c>:.prod:orders-value</c>.</param>
/// <param name="RuleSet">Confluent's data contract.</param>
internal sealed record RegistryDocument(
    string Schema, string? SchemaType = null, IReadOnlyList<SubjectVersion?>? References = null, string? Subject = null,
    RuleSet? RuleSet = null);

internal sealed record SubjectVersion(string Subject, int Version);

/// <summary>
/// An encoding rule transforms the whole payload, for instance by encrypting it. Other rules do not prevent decoding, so a single
/// encrypted field is shown encrypted.
/// </summary>
internal sealed record RuleSet(IReadOnlyList<Rule?>? EncodingRules = null);

internal sealed record Rule(bool Disabled = false);
