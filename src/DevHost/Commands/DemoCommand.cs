using System.CommandLine;
using Baton.Core.Promotion.Witness;
using Baton.Core.Runtime.Settings;
using Baton.DevHost.Demo;

namespace Baton.DevHost.Commands;

/// <summary><c>demo</c>: two clusters, the primary dies, the secondary is promoted, every step shown and checked.</summary>
internal static class DemoCommand
{
    /// <summary>The demo waits two minutes for writes to resume.</summary>
    private const long MaxDelayMs = 60_000;

    private static readonly Option<DirectoryInfo> Data = DataOption.Create(
        "Folder for storage, secrets and logs. Each run creates a subfolder.", Path.Combine(".baton", "demo"));

    private static readonly Option<int> Messages = WholeNumber.Option(
        "--messages", "Messages written to each channel of the primary, 1 to 100000.", byDefault: 100, least: 1, most: 100_000);

    private static readonly Option<bool> Automatic = new("--automatic")
    {
        Description = "Give the pair a witness, and lose each region by a kill and by silence under Kafka transactions, with no operator.",
    };

    private static readonly Option<TimeSpan?> Delay = DurationOption.Create(
        "--delay",
        "With --automatic: how long until the secondary promotes itself. "
            + $"Default: {DurationText.Format(WitnessConfiguration.DefaultDelayMs)}.",
        bareUnit: DurationText.Second,
        WitnessConfiguration.MinDelayMs,
        MaxDelayMs);

    public static Command Create()
    {
        var command = new Command("demo", "Run two clusters, kill the primary, promote the secondary, and check over HTTP what happened.")
        {
            Data, Messages, Automatic, Delay, ConditionsOption.AsDeployed,
        };
        command.SetAction((parsed, cancellationToken) => WrongOptionException.ToldAsync(() => RunAsync(parsed, cancellationToken)));
        return command;
    }

    private static Task<int> RunAsync(ParseResult parsed, CancellationToken cancellationToken)
    {
        var isAutomatic = parsed.GetValue(Automatic);
        Option[] ofTheOther = isAutomatic ? [Messages] : [Delay, ConditionsOption.AsDeployed];
        if (ofTheOther.Select(parsed.GetResult).FirstOrDefault(r => r is { Implicit: false }) is { } given)
        {
            throw new WrongOptionException(
                given.Option.Name,
                given.Tokens is [var value] ? value.Value : "true",
                isAutomatic ? "--automatic writes until the demo ends. Leave it out." : "it needs --automatic. Add that, or leave it out.");
        }

        var data = DataOption.Prepare(parsed.GetValue(Data)!);
        return isAutomatic
            ? AutomaticDemo.RunAsync(data, ConditionsOption.Of(parsed), (long?)parsed.GetValue(Delay)?.TotalMilliseconds, cancellationToken)
            : PromotionDemo.RunAsync(data, parsed.GetValue(Messages), parsed.GetValue(UpCommand.Profile), cancellationToken);
    }
}
