namespace Baton.Cluster.Tests.Life;

/// <summary>What the life of a pair combines. Every two meet in one of the <see cref="FixedLives"/>, unless they cannot.</summary>
[Flags]
internal enum Features
{
    None = 0,

    // These follow from the shape.
    RpoOff = 1 << 0,
    Rpo0 = 1 << 1,
    Witness = 1 << 2,
    Transactions = 1 << 3,

    // These are set up, and have taken effect before the first event.
    LagLimit = 1 << 4,
    ChosenTopics = 1 << 5,
    Since = 1 << 6,
    Restore = 1 << 7,
    Compaction = 1 << 8,
    Pages = 1 << 9,
    Undo = 1 << 18,

    // These are ways of promotion. An event that ends in another way counts as skipped.
    Switchover = 1 << 10,
    Lossless = 1 << 11,
    Cut = 1 << 12,
    KeepAll = 1 << 13,
    Automatic = 1 << 14,
    TakeBack = 1 << 15,
    IgnoreWitness = 1 << 16,
    RpoWasOff = 1 << 17,
}
