using Baton.Cli.Runtime.Text;

namespace Baton.Cli.Monitoring.Doctor;

/// <summary>How something is that was looked at.</summary>
internal enum Verdict
{
    /// <summary>As it should be.</summary>
    Ok,

    /// <summary>Perhaps meant so.</summary>
    Note,

    /// <summary>Not as it should be.</summary>
    Wrong,
}

/// <summary>What the doctor found.</summary>
/// <param name="What">What was looked at.</param>
/// <param name="Verdict">How it is.</param>
/// <param name="Detail">What was seen.</param>
/// <param name="Fix">What to do, where it is not well.</param>
internal sealed record Finding(string What, Verdict Verdict, string Detail, string? Fix = null)
{
    /// <summary>As one line.</summary>
    public string Line =>
        $"{(Verdict == Verdict.Wrong ? "[red]WRONG[/]" : Verdict == Verdict.Note ? "[yellow]note[/] " : "[green]ok[/]   ")}  "
        + $"{Printable.Cell(What)}: {Printable.Cell(Detail)}{(Fix is null ? "" : $" {Printable.Cell(Fix)}")}";

    /// <summary>The note for the warning of <see cref="Core.Pairs.Status.UnmirroredTopics"/>, if there is one.</summary>
    public static IEnumerable<Finding> OfUnmirrored(string? warning) => warning is null ? [] : [new("patterns", Verdict.Note, warning)];
}
