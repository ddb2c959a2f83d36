using System.Collections.Concurrent;
using Microsoft.Extensions.Configuration;

namespace Baton.TestLibrary;

/// <summary>A source of settings that records the names that a program asks for.</summary>
internal sealed class RecordedSettings(IReadOnlyDictionary<string, string?> values) : ConfigurationProvider, IConfigurationSource
{
    private readonly ConcurrentDictionary<string, bool> _names = new(StringComparer.OrdinalIgnoreCase);

    public ICollection<string> Names => _names.Keys;

    /// <summary>These take precedence over the initial values.</summary>
    public Dictionary<string, string?> Overrides { get; } = new(StringComparer.OrdinalIgnoreCase);

    public IConfigurationProvider Build(IConfigurationBuilder builder) => this;

    public override bool TryGet(string key, out string? value)
    {
        _names.TryAdd(key, true);
        return Overrides.TryGetValue(key, out value) || values.TryGetValue(key, out value);
    }
}
