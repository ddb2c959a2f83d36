using Baton.Cli.Pairs.Protection;
using Baton.Cli.Runtime.Text;
using Baton.Core.Promotion;
using Baton.Core.Runtime.Text;

namespace Baton.Cli.Promotion;

/// <summary>What a promotion's mode means for applications, and what the operator must do about it.</summary>
internal static class PromotionModeText
{
    private const string WipeState = "stop applications that keep local state of these topics, wipe that state (Kafka Streams: "
        + "RocksDB in state.dir), and start them again. It may include lost records.";

    /// <summary>The lines before the promotion.</summary>
    public static IEnumerable<string> Before(TopicLoss loss, string source, bool keepsAll, bool mirrorsAll)
    {
        if (Mode(loss, keepsAll, mirrorsAll) is { } mode)
        {
            yield return mode;
        }

        if (loss.Cut?.IncompleteTopics is { } incomplete)
        {
            yield return IncompleteTopicsWarning.Of(incomplete, loss.Cut.AddedTopics);
        }

        if (loss.Cut?.Mode == PromotionMode.Lossless)
        {
            yield return $"If `baton rpo off` ran on {source} while this cluster was unreachable, promote with --rpo-was-off.";
        }
        else if (SetAside(loss) is { } offsets)
        {
            yield return $"The cut would set aside {offsets}. --keep-all keeps them, and may tear transactions.";
        }
        else if (loss.Cut?.Mode == PromotionMode.Cut && loss.Partitions.All(p => p.NextOffset is not null))
        {
            yield return "The cut would set nothing aside.";
        }
    }

    /// <summary>The lines after it.</summary>
    public static IEnumerable<string> After(TopicLoss loss, string source)
    {
        if (loss.Cut?.IncompleteTopics is { } incomplete)
        {
            yield return $"Incomplete topics: {InWords.Few(incomplete)}. They were still being copied, and the rest is only on {source}. "
                + $"An attach that includes them gives that up. To keep them whole on {source}, attach it with an --exclude for each.";
        }

        if (SetAside(loss) is { } offsets)
        {
            yield return $"The cut set aside {offsets}. `baton salvage` on this cluster lists their messages.";
        }

        var losesNothing = loss.Cut is { Mode: PromotionMode.Lossless } or { KeepsAcknowledged: true };
        if (!losesNothing)
        {
            yield return $"Removals that {source} had not mirrored are undone. Repeat the last ones of users, ACLs, topics and records.";
        }

        yield return losesNothing
            ? $"If `baton rpo off` ran on {source} while this cluster was unreachable, later writes are lost. Only then, {WipeState}"
            : $"Now {WipeState}";
    }

    /// <summary>The mode; null if the cluster did not report it.</summary>
    public static string? Mode(TopicLoss loss, bool keepsAll, bool mirrorsAll) => loss.Cut switch
    {
        null => null,
        { Mode: PromotionMode.Lossless } =>
            $"Mode: lossless{(mirrorsAll ? "" : " for the mirrored topics")}. Kafka transactions and consumer groups continue.",
        { Mode: PromotionMode.Cut, At: var at } => $"Mode: consistent cut{(at is { } time ? $" of {InWords.Time(time)}" : "")}. "
            + "Open Kafka transactions are aborted, and groups rewind.",
        _ => $"Mode: keep all that arrived{(keepsAll ? "" : ", because there is no consistent cut")}. "
            + "Transactions may be torn, and results lost or repeated.",
    };

    private static string? SetAside(TopicLoss loss)
    {
        var partitions = loss.Partitions.Where(p => p.SetAside > 0).OrderByDescending(p => p.SetAside).ToList();
        return partitions.Count == 0 ? null
            : $"{Lines.Count(partitions.Sum(p => p.SetAside), "offset")} that had arrived: "
                + InWords.Few([.. partitions.Select(p => $"{p.Topic}-{p.Partition} from offset {p.NextOffset - p.SetAside}")]);
    }
}
