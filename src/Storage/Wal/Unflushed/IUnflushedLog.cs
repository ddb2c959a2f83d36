using Baton.Storage.Wal.JournalFormats;

namespace Baton.Storage.Wal.Unflushed;

/// <summary>A journal's channel, for the parts that move its unflushed batches.</summary>
internal interface IUnflushedLog
{
    public string Channel { get; }

    public long Term { get; }

    public LogProfile Profile { get; }

    public UnflushedBatches Unflushed { get; }

    /// <summary>Where its inherited batches are.</summary>
    public IReadOnlyList<Tenure> EarlierTenures { get; }

    public JournalWindows Windows { get; }

    /// <summary>False once its batches are left to the next leader.</summary>
    public bool MayFlush { get; }
}
