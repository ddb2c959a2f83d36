using System.Runtime.InteropServices;

namespace Baton.Core.Runtime.Text;

/// <summary>A place in a log, for people. A partition's is shown as Kafka's offset, which is one below its LSN.</summary>
/// <param name="Lsn">The place.</param>
/// <param name="InOffsets">Whether the log is a partition.</param>
[StructLayout(LayoutKind.Auto)]
public readonly record struct ShownPosition(long Lsn, bool InOffsets)
{
    /// <summary>The offset or the LSN.</summary>
    public long Number => InOffsets ? Lsn - 1 : Lsn;

    private string Unit => InOffsets ? "offset" : "LSN";

    /// <summary>The range from here on, as in "offsets 2 to 8".</summary>
    public string Through(long lastLsn)
    {
        var last = this with { Lsn = lastLsn };
        return last == this ? ToString() : $"{Unit}s {Number} to {last.Number}";
    }

    /// <summary>As in "offset 2" or "LSN 3".</summary>
    public override string ToString() => $"{Unit} {Number}";
}
