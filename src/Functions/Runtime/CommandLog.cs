using Baton.Core.Runtime;

namespace Baton.Functions.Runtime;

/// <summary>Adds a timeline entry for commands that have none of their own.</summary>
internal sealed class CommandLog(TimelineStore timeline, TimeProvider time, IdSource ids, ILogger<CommandLog> logger)
{
    /// <summary>Records a completed command with its author. A transient storage error does not fail the command.</summary>
    public async Task NoteAsync(string summary, string? operationId = null)
    {
        if (CommandAuthor.Current is not { } author)
        {
            return;
        }

        var entry = new TimelineEntry($"order-{ids.NewGuid():N}", TimelineKinds.Ordered, time.GetUtcNow(), summary, operationId);
        try
        {
            await timeline.AddAsync(entry.RequestedBy(author), CancellationToken.None);
        }
        catch (Exception e) when (StorageFault.IsTransient(e))
        {
            logger.LogWarning("{Done} Failed to record on the timeline that {By} requested it: {Reason}", summary, author.By, e.Message);
        }
    }
}
