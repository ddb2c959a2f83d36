namespace Baton.Deployment.Azd;

/// <summary>The values of an azd environment: settings, secrets, and the outputs of its last provisioning.</summary>
public sealed class AzdSettings(IEnumerable<KeyValuePair<string, string>> values)
{
    private readonly Dictionary<string, string> _values = new(values, StringComparer.Ordinal);

    /// <summary>All values.</summary>
    public IReadOnlyDictionary<string, string> Values => _values;

    /// <summary>A value; empty if it is not set.</summary>
    public string this[string name]
    {
        get => _values.GetValueOrDefault(name, "");
        internal set => _values[name] = value;
    }

    /// <summary>Whether the value is neither missing nor empty.</summary>
    public bool Has(string name) => this[name].Length > 0;

    /// <summary>Whether the value is <c>true</c>.</summary>
    public bool IsTrue(string name) => this[name] == "true";

    /// <summary>A value, or the default for a missing or empty one, as in the templates' parameter files.</summary>
    public string Or(string name, string defaultValue) => Has(name) ? this[name] : defaultValue;

    /// <summary>An output of the provisioning.</summary>
    /// <exception cref="DeploymentException">The environment lacks it.</exception>
    public string Output(string name) =>
        Has(name) ? this[name] : throw new DeploymentException($"{name} is not set. Run azd provision, or azd env refresh.");

    /// <summary>The error for a value that is no secret: its name, the value, and the fix.</summary>
    public DeploymentException Invalid(string name, string advice) => new($"{name} is {Or(name, "not set")}. {advice}");
}
