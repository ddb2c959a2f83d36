using Baton.Core.Runtime.Text;

namespace Baton.Functions.Runtime;

/// <summary>The cluster's id, and the bearer token of every call to its nodes.</summary>
internal sealed record ClusterOptions(string Id, string Secret)
{
    /// <summary>The cluster is deployed for a pair: see <see cref="Core.Pairs.Configuration.ReplicateStanding.AwaitsAttach"/>.</summary>
    public bool IsPaired { get; init; }

    /// <summary>The operator has said that it is not one of a pair, also if it once was. Without the setting, neither is known.</summary>
    public bool IsSingle { get; init; }

    public static ClusterOptions From(IConfiguration configuration)
    {
        var id = configuration["Cluster:Id"];
        if (id is null || !Names.IsValidId(id))
        {
            throw new InvalidSettingException(
                "Cluster:Id", id, "give 1 to 63 of a-z, 0-9, '.', '_' and '-', beginning with a letter or digit.");
        }

        var secret = configuration.OptionalSecret("Cluster:Secret")
            ?? throw new InvalidSettingException(
                "Cluster:Secret", null, $"set a random string of {SecretForm.MinLength} characters or more, the same on every node.");
        return new(id, secret)
        {
            IsPaired = configuration.Setting("Cluster:Paired", byDefault: false),
            IsSingle = !configuration.Setting("Cluster:Paired", byDefault: true),
        };
    }

    /// <summary>Omits the secret, because options are logged.</summary>
    public override string ToString() => $"cluster {Id}";
}
