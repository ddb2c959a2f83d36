using System.Diagnostics;

namespace Baton.Storage.Wal;

/// <summary>The steps of an opening that is a part of a traced failover. Any other costs a look whether it is one.</summary>
internal static class WalTrace
{
    private const string Failover = "Baton.Failover";

    private static readonly ActivitySource Spans = new("Baton.Wal");

    /// <summary>The span that this code runs in, if it is one of a failover.</summary>
    public static Activity? Current => Activity.Current is { Source.Name: Failover } span ? span : null;

    /// <summary>Adds a step that ends now to <paramref name="span"/>, for work that several openings share.</summary>
    public static void Add(Activity? span, string step, DateTimeOffset began)
    {
        if (span is not null)
        {
            Spans.StartActivity(step, ActivityKind.Internal, span.Context, startTime: began)?.Dispose();
        }
    }
}
