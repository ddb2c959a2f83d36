using Baton.Edge.Settings;

namespace Baton.Node.Runtime.Settings;

/// <summary>Section <c>Mirror</c>: how topics are mirrored to secondaries.</summary>
internal sealed class MirrorSettings
{
    /// <summary>Configuration section.</summary>
    public const string Section = "Mirror";

    /// <summary>
    /// Bytes of one response to a secondary's node. It bounds the throughput of a node pair to this much per round trip, and both nodes
    /// need as much memory for each pair.
    /// </summary>
    public int FetchBytes { get; set; } = 16 * 1024 * 1024;

    /// <summary>Milliseconds for which a retired topic, or a lost tail after its last write, can be salvaged.</summary>
    public long RetainRetiredMs { get; set; } = 7L * 24 * 60 * 60 * 1_000;

    /// <summary>Throws when a value makes no sense.</summary>
    /// <exception cref="InvalidOperationException">One does not; the message names it.</exception>
    public void Validate()
    {
        SettingRange.Check(Section, nameof(FetchBytes), FetchBytes, 1_024, 64 * 1024 * 1024);
        SettingRange.Check(Section, nameof(RetainRetiredMs), RetainRetiredMs, 0, 366L * 24 * 60 * 60 * 1_000);
    }
}
