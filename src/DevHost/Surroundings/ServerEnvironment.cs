using System.Collections;
using Baton.Edge.Oidc;
using Baton.Edge.Settings;

namespace Baton.DevHost.Surroundings;

/// <summary>The variables of a local cluster's servers. <see cref="InheritanceRule"/> decides which of the user's they get.</summary>
/// <param name="variables">The user's.</param>
internal sealed class ServerEnvironment(IReadOnlyDictionary<string, string> variables)
{
    /// <summary>From this process's variables, as they are now.</summary>
    public static ServerEnvironment Current => new(Environment.GetEnvironmentVariables().Cast<DictionaryEntry>()
        .ToDictionary(v => (string)v.Key, v => (string?)v.Value ?? "", StringComparer.Ordinal));

    /// <summary>The user's value of a setting, in any spelling; null if it is missing or empty.</summary>
    public string? Find(string name) => variables.FirstOrDefault(v => IsSame(v.Key, name) && v.Value.Length > 0).Value;

    /// <summary>
    /// Why the section <c>Oidc</c> is left out; null if it is not. Applications configure their own sign-in under the same keys.
    /// </summary>
    /// <param name="fromFile">What <see cref="SettingsFile"/> has.</param>
    public string? OidcProblem(IReadOnlyDictionary<string, string>? fromFile = null)
    {
        var section = variables.Concat(fromFile?.ToList() ?? []).Where(v => IsOidc(v.Key))
            .Select(AsSetting)
            .DistinctBy(v => v.Key, StringComparer.OrdinalIgnoreCase)
            .ToList();
        var configuration = new ConfigurationBuilder().AddInMemoryCollection(section).Build();
        var settings = configuration.ReadUncheckedSettings<OidcSettings>(OidcSettings.Section);
        return UnknownSettings.Problems(section.Where(v => UnknownSettings.IsMisspelt(v.Key))) is [var misspelt, ..]
            ? misspelt
            : new OidcSettingsCheck().Validate(name: null, settings).FailureMessage;
    }

    /// <summary>The lines with which the servers would refuse the user's misspelt settings.</summary>
    /// <param name="fromFile">What <see cref="SettingsFile"/> has.</param>
    public IReadOnlyList<string> Misspellings(IReadOnlyDictionary<string, string>? fromFile) =>
        UnknownSettings.Problems(With(new Dictionary<string, string>(StringComparer.Ordinal), fromFile).Select(AsSetting));

    /// <summary>The variables in Baton's sections that are taken for an application's.</summary>
    public IReadOnlyList<string> ApplicationVariables() =>
        [.. variables.Keys.Where(name => InheritanceRule.IsApplicationKey(InheritanceRule.KeyOf(name))).Order(StringComparer.Ordinal)];

    /// <summary>The whole environment of a server.</summary>
    /// <param name="own">What the cluster sets. It wins over the user's variables.</param>
    /// <param name="fromFile">What <see cref="SettingsFile"/> has. The user's variables win over it.</param>
    public Dictionary<string, string> With(IReadOnlyDictionary<string, string> own, IReadOnlyDictionary<string, string>? fromFile = null)
    {
        var takesOidc = OidcProblem(fromFile) is null;
        var environment = new Dictionary<string, string>(own, StringComparer.Ordinal);
        AddMissing(environment, variables.Where(v => InheritanceRule.TakesVariable(v.Key, v.Value) && (takesOidc || !IsOidc(v.Key))));
        if (fromFile is not null)
        {
            AddMissing(environment, fromFile.Where(v => takesOidc || !IsOidc(v.Key)));
        }

        return environment;
    }

    // To .NET, CLUSTER__ID and Cluster:Id are one setting, and either may win.
    private static void AddMissing(Dictionary<string, string> environment, IEnumerable<KeyValuePair<string, string>> more)
    {
        var present = environment.Keys.Select(InheritanceRule.KeyOf).ToHashSet(StringComparer.OrdinalIgnoreCase);
        foreach (var (name, value) in more.Where(v => !present.Contains(InheritanceRule.KeyOf(v.Key))))
        {
            environment[name] = value;
        }
    }

    private static KeyValuePair<string, string?> AsSetting(KeyValuePair<string, string> variable) =>
        new(InheritanceRule.KeyOf(variable.Key), variable.Value.Trim());

    private static bool IsSame(string name, string other) =>
        InheritanceRule.KeyOf(name).Equals(InheritanceRule.KeyOf(other), StringComparison.OrdinalIgnoreCase);

    private static bool IsOidc(string name) =>
        InheritanceRule.KeyOf(name).StartsWith($"{OidcSettings.Section}:", StringComparison.OrdinalIgnoreCase);
}
