namespace Baton.Cli.Promotion.Salvage;

/// <summary>How a lost record gets to the promoted cluster. It is the <c>recovery</c> of <c>salvage --records</c>.</summary>
internal enum RecordRecovery
{
    /// <summary>Only by being produced again: the promotion has rewound no consumer with it.</summary>
    Manual,

    /// <summary>The promotion has also lost its transaction's offsets, so its application processes that input again.</summary>
    Reprocessed,

    /// <summary>It is of a Kafka transaction, and the clusters cannot tell what became of its offsets.</summary>
    Unknown,

    /// <summary>A promotion before the last one has lost it, so it may have been put back already.</summary>
    Earlier,
}
