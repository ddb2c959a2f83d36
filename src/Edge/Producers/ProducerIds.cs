using System.Globalization;
using Baton.Core.Runtime;

namespace Baton.Edge.Producers;

/// <summary>
/// Ids for the producers of one process. A channel knows a write again by its producer's id and sequence alone, so that an id which two
/// pools had would make one's first writes repeats of the other's: acknowledged, and in no log. No id is given out twice, whatever it is
/// for.
/// </summary>
/// <param name="kind">What the ids begin with, for whoever reads a log.</param>
/// <param name="ids">The source of their random part.</param>
public sealed class ProducerIds(string kind, IdSource ids)
{
    /// <summary>Drawn at the start: what an earlier process left half sent must not meet the sequences of this one.</summary>
    private readonly string _process = ids.NewGuid().ToString("N")[..16];
    private long _given;

    /// <summary>An id that nobody has.</summary>
    public string Next() => string.Create(CultureInfo.InvariantCulture, $"{kind}-{_process}-{Interlocked.Increment(ref _given)}");
}
