namespace Baton.Functions.Promotion;

/// <summary>What a force update may do.</summary>
/// <param name="Enabled">Whether force updates are allowed.</param>
/// <param name="Supplement">Whether a promotion completes half-delivered broadcasts. If not, it ends sooner and reports them.</param>
internal sealed record ForceUpdateOptions(bool Enabled = true, bool Supplement = true)
{
    public static ForceUpdateOptions From(IConfiguration configuration) => new(
        configuration.Setting("ForceUpdate:Enabled", byDefault: true),
        configuration.Setting("ForceUpdate:Supplement", byDefault: true));
}
