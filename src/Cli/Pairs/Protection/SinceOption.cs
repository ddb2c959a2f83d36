using System.CommandLine;
using Baton.Cli.Runtime.Text;
using Baton.Core.Runtime.Settings;

namespace Baton.Cli.Pairs.Protection;

/// <summary><c>--since</c> of the commands for a pair, which would skip every record if it were not in the past.</summary>
internal static class SinceOption
{
    private const string Name = "--since";
    private const string Forms = "an age such as 1h or 7d, or a past time such as 2026-12-24T18:00Z.";

    /// <summary>An option whose value needs the present time, so that an age can count by the cluster's clock.</summary>
    public static Option<Func<DateTimeOffset, DateTimeOffset>?> Create(string description) => new(Name)
    {
        Description = $"{description} Give {Forms}",
        HelpName = "time",
        CustomParser = given =>
        {
            var (text, context) = (given.Tokens.Single().Value, TimeText.ContextAt(Machine.Time.GetUtcNow()));
            if (TypedTime.TryParse(text, context, out var time, out var fix) && time.At <= context.Now.AddMilliseconds(-1))
            {
                return now => TimeText.Parse(Name, text, now);
            }

            given.AddError(SettingText.Line(Name, text, fix ?? $"give {Forms} {TimeText.FutureHint(time!, context)}".TrimEnd()));
            return null;
        },
    };
}
