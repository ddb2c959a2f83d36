using Baton.Deployment.Pricing;

namespace Baton.Bench.Bill;

/// <summary>A steady load of 1 KB messages, which one consumer group reads with auto-commit.</summary>
internal sealed record Workload(double Megabytes, int Partitions, int RetentionDays)
{
    private const double Gib = 1L << 30;

    public double BytesPerSecond => Megabytes * 1e6;

    public double MessagesPerSecond => Megabytes * 1_000;

    public double MonthGib => BytesPerSecond * Price.MonthSeconds / Gib;

    public double RetainedGib => BytesPerSecond * TimeSpan.FromDays(RetentionDays).TotalSeconds / Gib;
}
