namespace Baton.Core.Log.Retention;

/// <summary>Tells a secondary, for its timeline, that a client has moved a partition's start, and not retention.</summary>
/// <param name="StartLsn">The new start.</param>
/// <param name="By">The client.</param>
/// <param name="At">When its request began.</param>
public sealed record DeletionNote(long StartLsn, string By, DateTimeOffset At);
