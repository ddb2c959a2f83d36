using Baton.Edge.Settings;

namespace Baton.Node.Recovery.Feed;

/// <summary>Section <c>Follow</c>: how leaders push and replicas follow.</summary>
internal sealed class FollowSettings
{
    /// <summary>Configuration section.</summary>
    public const string Section = "Follow";

    /// <summary>Replicas that may follow one channel at a time.</summary>
    public const int MaxSubscribers = 16;

    /// <summary>Nodes that may follow the metadata at a time: all of a cluster do.</summary>
    public const int MaxMetadataSubscribers = 1_000;

    /// <summary>A session's queue holds this many times <see cref="FeedQueueBytes"/>.</summary>
    public const int SharedBuffers = 8;

    /// <summary>An eighth of what a leader queues for a follower node. Beyond it feeds end, and replicas fetch what they missed.</summary>
    public int FeedQueueBytes { get; set; } = 16 * 1024 * 1024;

    /// <summary>
    /// Milliseconds without a push after which a leader says that it is still there. At 3000 or more, cleanup is delayed.
    /// </summary>
    public int FeedIdleMs { get; set; } = 1_000;

    /// <summary>Milliseconds without a word from its leader after which a replica gives the connection up; several times <see cref="FeedIdleMs"/>. It is also what connecting may take.</summary>
    public int SilenceMs { get; set; } = 4_000;

    /// <summary>Bytes that a follower asks for in one poll, and holds until they are written. A leader sends at most 64 MiB.</summary>
    public int HeldBytes { get; set; } = 16 * 1024 * 1024;

    /// <summary>Milliseconds before a replica tries again after a failure; doubled up to <see cref="RetryMaxDelayMs"/>.</summary>
    public int RetryDelayMs { get; set; } = 250;

    /// <summary>The longest pause between two tries.</summary>
    public int RetryMaxDelayMs { get; set; } = 5_000;

    /// <summary>Milliseconds between two polls, which report progress. With a sync replica at that leader it is 10 at most.</summary>
    public int ProgressIntervalMs { get; set; } = 100;

    /// <summary>Milliseconds without a call after which a recovery session no longer binds a replica, which then follows again by itself.</summary>
    public int SessionIdleMs { get; set; } = 60_000;

    /// <summary>Throws when a value makes no sense.</summary>
    /// <exception cref="InvalidOperationException">One does not; the message names it.</exception>
    public void Validate()
    {
        SettingRange.Check(Section, nameof(FeedQueueBytes), FeedQueueBytes, 1024, 1024 * 1024 * 1024);
        SettingRange.Check(Section, nameof(FeedIdleMs), FeedIdleMs, 10, 60_000);
        SettingRange.Check(Section, nameof(SilenceMs), SilenceMs, 20, 600_000);
        SettingRange.Check(Section, nameof(HeldBytes), HeldBytes, 1024, 1024 * 1024 * 1024);
        SettingRange.Check(Section, nameof(RetryDelayMs), RetryDelayMs, 1, 60_000);
        SettingRange.Check(Section, nameof(RetryMaxDelayMs), RetryMaxDelayMs, 1, 600_000);
        SettingRange.Check(Section, nameof(ProgressIntervalMs), ProgressIntervalMs, 1, 60_000);
        SettingRange.Check(Section, nameof(SessionIdleMs), SessionIdleMs, 100, 3_600_000);
        if (SilenceMs < 2L * FeedIdleMs)
        {
            throw new InvalidOperationException(
                $"{Section}:{nameof(SilenceMs)} is {SilenceMs}: give at least twice {Section}:{nameof(FeedIdleMs)}, which is {FeedIdleMs}, "
                + "or an idle leader is mistaken for a failed one.");
        }

        if (RetryMaxDelayMs < RetryDelayMs)
        {
            throw new InvalidOperationException($"{Section}:{nameof(RetryMaxDelayMs)} is {RetryMaxDelayMs}: give at least {Section}:{nameof(RetryDelayMs)}, which is {RetryDelayMs}.");
        }
    }
}
