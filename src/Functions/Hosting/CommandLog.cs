using Baton.Core.Ids;

namespace Baton.Functions.Hosting;

/// <summary>Puts orders on the timeline that leave nothing else there.</summary>
internal sealed class CommandLog(TimelineStore timeline, TimeProvider time, IdSource ids, ILogger<CommandLog> logger)
{
    /// <summary>
    /// Notes the present order where somebody said who gave it, or why. It has been carried out, and stands without its note.
    /// </summary>
    /// <param name="done">What it did, as a sentence.</param>
    /// <param name="operationId">The operation that goes on with it, if one does.</param>
    public async Task NoteAsync(string done, string? operationId = null)
    {
        if (CommandAuthor.Present is not { } order)
        {
            return;
        }

        var entry = new TimelineEntry($"order-{ids.NewGuid():N}", TimelineKinds.Ordered, time.GetUtcNow(), done, operationId);
        try
        {
            await timeline.AddAsync(entry.OrderedBy(order), CancellationToken.None);
        }
        catch (Exception e) when (StorageFault.IsTransient(e))
        {
            logger.LogWarning("{Done} Failed to record on the timeline that {By} requested it: {Reason}", done, order.By, e.Message);
        }
    }
}
