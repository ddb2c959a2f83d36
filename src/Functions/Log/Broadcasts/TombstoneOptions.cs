namespace Baton.Functions.Log.Broadcasts;

/// <summary>How long ended broadcasts are kept.</summary>
/// <param name="MaxAge">For this long, a retry with the same <c>broadcastId</c> gets its task.</param>
/// <param name="MaxCount">Each costs a row. The oldest are deleted first.</param>
internal sealed record TombstoneOptions(TimeSpan MaxAge, int MaxCount)
{
    /// <summary>Longer than functionTimeout in host.json: a function that found no task ends before that task's tombstone does.</summary>
    public static readonly TimeSpan LeastAge = TimeSpan.FromMinutes(15);

    public static TombstoneOptions From(IConfiguration configuration) => new(
        TimeSpan.FromMinutes(configuration.Whole("Broadcasts:TombstoneMaxAgeMinutes", byDefault: 1_440, min: 15, max: 525_600)),
        configuration.Whole("Broadcasts:TombstoneMaxCount", byDefault: 10_000, min: 0, max: 1_000_000));
}
