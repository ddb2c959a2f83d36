using Baton.Core.Restore;

namespace Baton.Core.Metadata;

/// <summary>Where a topic is in its life. <see cref="TopicCodec"/> knows how that is stored.</summary>
public closed record TopicLifecycle
{
    /// <summary>Whether it is importing or restoring, so that clients cannot write.</summary>
    public bool IsFilling => this is Importing or Restoring;

    /// <summary>Whether it is filling, and its cutover has begun.</summary>
    public bool HasBegunToEnd => this is Importing { IsEnding: true } or Restoring { IsEnding: true };

    /// <summary>The restore that has not opened it yet; null unless it is restoring.</summary>
    public RestoreRun? UnfinishedRun => (this as Restoring)?.Run;

    /// <summary>Its last restore, finished or not; null unless that was a point-in-time restore.</summary>
    public RestoreRun? LastRun => UnfinishedRun ?? (this as Restored)?.Run;

    /// <summary>The source of its last restore; null unless that brought back a deleted topic.</summary>
    public DeletedSource? RestoredFrom => (this as Restored)?.From ?? (this as Importing)?.From;

    /// <summary>Clients use it.</summary>
    public sealed record Open : TopicLifecycle;

    /// <summary><c>baton import</c> is filling it, and clients cannot write.</summary>
    /// <param name="Source">Identifies the source, and means something only to the importer.</param>
    /// <param name="IsEnding">The cutover has begun: the secondaries are told that it is open.</param>
    public sealed record Importing(string Source, bool IsEnding) : TopicLifecycle
    {
        /// <summary>Null unless it was deleted and restored during the import.</summary>
        public DeletedSource? From { get; init; }
    }

    /// <summary>A restore has not opened it yet, and clients can neither read nor write.</summary>
    /// <param name="Run">Names the restore.</param>
    /// <param name="Source">The logs that it copies; null if it copies none.</param>
    /// <param name="IsEnding">As in <see cref="Importing"/>.</param>
    public sealed record Restoring(RestoreRun Run, RestoreSource? Source, bool IsEnding) : TopicLifecycle;

    /// <summary>Clients use it. Exactly one of the two names its last restore.</summary>
    public sealed record Restored(RestoreRun? Run, DeletedSource? From) : TopicLifecycle;

    /// <summary>It can be restored, and is then what it <paramref name="Was"/>.</summary>
    public sealed record Deleted(TopicLifecycle Was) : TopicLifecycle;
}
