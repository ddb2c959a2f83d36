namespace Baton.Functions.Monitoring;

/// <summary>How long the control plane keeps its history.</summary>
/// <param name="Days"><c>History:RetentionDays</c>, default 30. 0 keeps everything.</param>
internal sealed record RetentionOptions(int Days)
{
    public const string Setting = "History:RetentionDays";

    public bool KeepsForever => Days == 0;

    public static RetentionOptions From(IConfiguration configuration) =>
        new(configuration.Whole(Setting, byDefault: 30, min: 0, max: 36_500));
}
