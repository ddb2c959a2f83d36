using System.Collections.Immutable;
using Baton.Core.Restore;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Text;

namespace Baton.Functions.Restore;

/// <summary>One partition of a restore's copy.</summary>
/// <param name="Source">What it had at the restore's time; null until that is found.</param>
/// <param name="CopiedBytes">Approximate: a step whose response is lost is not counted.</param>
/// <param name="IsCopied">It needs nothing more.</param>
internal sealed record PartitionProgress(PastPartition? Source = null, long CopiedBytes = 0, bool IsCopied = false);

/// <summary>How far the copy of one topic has come.</summary>
/// <param name="Partitions">Those of the source.</param>
/// <param name="Revision">Counts the changes, so that a late attempt cannot store its result.</param>
internal sealed record TopicProgress(ImmutableList<PartitionProgress> Partitions, long Revision = 0)
{
    public static TopicProgress Of(RestoreCopy copy) => new([.. Enumerable.Repeat(new PartitionProgress(), copy.Source.Partitions)]);

    public bool IsPlanned() => Partitions.TrueForAll(partition => partition.Source is not null);

    public bool IsCopied() => Partitions.TrueForAll(partition => partition.IsCopied);

    /// <summary>How much of a planned topic is copied.</summary>
    public string Describe()
    {
        var copiedBytes = Partitions.Sum(p => p.IsCopied ? p.Source!.Bytes : Math.Min(p.CopiedBytes, p.Source!.Bytes));
        var percent = 100 * copiedBytes / Math.Max(1, Partitions.Sum(p => p.Source!.Bytes));
        return FormattableString.Invariant(
            $"{Partitions.Count(p => p.IsCopied)} of {InWords.Count(Partitions.Count, "partition")}, about {percent}%.");
    }
}

/// <summary>One round of calls to the leaders of a topic's partitions. All are planned before one is copied.</summary>
internal sealed class CopyRound(RestoreRequest request, RestoreCopy copy, TopicProgress progress, RestoreNodes nodes)
{
    private const int PartitionsAtOnce = 16;

    /// <summary>The progress afterwards.</summary>
    /// <exception cref="ApiException">Nothing has advanced, or the error <see cref="RestoreNodes.IsFinal"/>.</exception>
    public async Task<TopicProgress> RunAsync()
    {
        var isPlanned = progress.IsPlanned();
        var due = progress.Partitions.Index().Where(p => isPlanned ? !p.Item.IsCopied : p.Item.Source is null).Take(PartitionsAtOnce);
        var calls = due.Select(p => (p.Index, Call: isPlanned ? CopyAsync(p.Index) : PlanAsync(p.Index))).ToList();
        var partitions = progress.Partitions;
        var errors = new List<ApiError>();
        foreach (var (index, call) in calls)
        {
            try
            {
                partitions = partitions.SetItem(index, await call);
            }
            catch (ApiException e)
            {
                // A leader may not have heard of a new channel yet. Only the metadata leader knows whether the copy is gone.
                errors.Add(e.Error.Code == ApiErrorCode.NotFound ? e.Error with { Code = ApiErrorCode.Unavailable } : e.Error);
            }
        }

        if (errors.Find(RestoreNodes.IsFinal) is { } final)
        {
            throw final.ToException();
        }

        return errors.Count == calls.Count ? throw errors[0].ToException() : new TopicProgress(partitions, progress.Revision + 1);
    }

    private async Task<PartitionProgress> PlanAsync(int index) =>
        new(await nodes.PlanAsync(copy.Source.Logs.ChannelOf(index), request.At!.Value));

    private async Task<PartitionProgress> CopyAsync(int index)
    {
        var partition = progress.Partitions[index];
        var step = await nodes.CopyAsync(new(copy.Logs.ChannelOf(index), copy.TopicId, partition.Source!));
        if (step.IsComplete && partition.Source!.CheckCopy(step.NextOffset) is { } mismatch)
        {
            throw mismatch.ToException();
        }

        return partition with { CopiedBytes = partition.CopiedBytes + step.Bytes, IsCopied = step.IsComplete };
    }
}
