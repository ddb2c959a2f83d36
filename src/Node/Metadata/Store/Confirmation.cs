namespace Baton.Node.Metadata.Store;

/// <summary>What a read must prove before a response without a write may rest on it.</summary>
[Flags]
internal enum Confirmation
{
    None = 0,

    /// <summary>No other node has taken the metadata over. It costs a storage read, which concurrent callers share.</summary>
    Leader = 1,

    /// <summary>Under RPO 0, the secondaries have the state: another request may have written it, and still wait for them.</summary>
    Replicated = 2,

    /// <summary>Under RPO 0, no secondary had been promoted at the call. It costs a round trip. Check the role afterwards.</summary>
    Primary = 4,

    /// <summary>
    /// As <see cref="Primary"/>, but as of two seconds ago, which costs no round trip. No automatic promotion is that quick.
    /// </summary>
    RecentlyPrimary = 8,
}
