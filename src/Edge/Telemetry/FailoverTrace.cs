using System.Diagnostics;

namespace Baton.Edge.Telemetry;

/// <summary>
/// The trace of a failover: from the report against a node, over the control plane and the new leaders, to the gateways that change their
/// route (docs/reference/metrics.md). Where nobody exports traces each call here is one look, and answers null.
/// </summary>
public static class FailoverTrace
{
    /// <summary>The name of the source of all its spans.</summary>
    public const string Source = "Baton.Failover";

    /// <summary>The header that tells a node to which span an order belongs, as W3C has it.</summary>
    public const string Header = "traceparent";

    private static readonly ActivitySource Spans = new(Source);

    /// <summary>The time by the clock of spans.</summary>
#pragma warning disable RS0030 // Activity reads the system's clock.
    public static DateTimeOffset Now => DateTimeOffset.UtcNow;
#pragma warning restore RS0030

    /// <summary>The span that this code runs in; null where it is none of a failover.</summary>
    public static Activity? Current => Activity.Current is { } now && now.Source == Spans ? now : null;

    /// <summary>
    /// Begins a span below <paramref name="parent"/>, another process's; without one it begins a trace of its own. What else is being
    /// traced here, such as the request that this is a part of, does not count.
    /// </summary>
    public static Activity? Begin(string step, string? parent = null)
    {
        if (!Spans.HasListeners())
        {
            return null;
        }

        Activity.Current = null;
        _ = ActivityContext.TryParse(parent, traceState: null, isRemote: true, out var context);
        return Spans.StartActivity(step, parent is null ? ActivityKind.Producer : ActivityKind.Consumer, context);
    }

    /// <summary>
    /// The same for what is no failover by itself: without a parent that is traced it is not, wherever it runs. Other calls have the
    /// header as well.
    /// </summary>
    public static Activity? Continue(string step, string? parent)
    {
        if (ActivityContext.TryParse(parent, traceState: null, out var context) && context.TraceFlags.HasFlag(ActivityTraceFlags.Recorded))
        {
            return Begin(step, parent);
        }

        if (Current is not null)
        {
            // Work that was queued runs where a step was traced before it.
            Activity.Current = null;
        }

        return null;
    }

    /// <summary>Begins a step of the span that this code runs in.</summary>
    public static Activity? Step(string step) => Current is null ? null : Spans.StartActivity(step);

    /// <summary>Adds a step that is over.</summary>
    /// <param name="step">Its name.</param>
    /// <param name="parent">The span that it is a step of; nothing is added without one.</param>
    /// <param name="end">When it was over (UTC).</param>
    /// <param name="took">How long it took.</param>
    public static void Add(string step, string? parent, DateTimeOffset end, TimeSpan took)
    {
        if (ActivityContext.TryParse(parent, traceState: null, isRemote: false, out var context))
        {
            using var span = Spans.StartActivity(step, ActivityKind.Internal, context, startTime: end - took);
            span?.SetEndTime(end.UtcDateTime);
        }
    }
}
