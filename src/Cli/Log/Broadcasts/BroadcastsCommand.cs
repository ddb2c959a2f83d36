using System.CommandLine;
using Baton.Cli.Metadata.Partitions;
using Baton.Cli.Runtime.Connections;
using Baton.Cli.Runtime.Text;
using Baton.Core.Http.Messages;
using Baton.Core.Http.Routes;
using Baton.Core.Log.Broadcasts;
using Baton.Core.Log.Channels;
using Baton.Core.Runtime.Settings;
using Baton.Core.Runtime.Text;
using Spectre.Console;

namespace Baton.Cli.Log.Broadcasts;

/// <summary><c>broadcasts</c>: which messages to many vchannels are not everywhere yet.</summary>
internal static class BroadcastsCommand
{
    private static readonly Argument<long?> Id =
        new("id") { Description = "Show only this broadcast, with its vchannels.", Arity = ArgumentArity.ZeroOrOne };

    private static readonly Option<BroadcastState?> State = new("--state")
    {
        Description = "Show only broadcasts in this state: pending, replicated or tombstone. Default: all unfinished ones.",
        CustomParser = given =>
        {
            var text = given.Tokens.Single().Value;
            if (Enum.TryParse<BroadcastState>(text, ignoreCase: true, out var state) && Enum.IsDefined(state)
                && !char.IsAsciiDigit(text[0]))
            {
                return state;
            }

            given.AddError(SettingText.Line("--state", text, "give pending, replicated or tombstone."));
            return null;
        },
    };

    public static Command Create() => ClusterCommand.Create(
        "broadcasts", "Show broadcasts that have not yet reached all their vchannels.", RunAsync, Id, State);

    private static async Task<int> RunAsync(Asked asked, CancellationToken cancellationToken)
    {
        if (asked.Parsed.GetValue(Id) is { } id)
        {
            var one = await asked.Cluster.CallAsync(BroadcastRoutes.ReadBroadcast.At(id), cancellationToken);
            var topology = await asked.Cluster.CallAsync(TopologyRoutes.ReadTopology, cancellationToken);
            var names = await PartitionNamesReader.ReadAsync(asked.Cluster, topology, cancellationToken);
            asked.Print(one, () =>
            {
                asked.Output.Line(Printable.Plain($"{one.BroadcastId}  {one.Kind}  {one.State}  {InWords.Time(one.CreatedAt)}"));
                one.Acked.ToList().ForEach(a => asked.Say($"  present  {NameOf(a.VChannel, names)}  {PositionOf(a, names)}"));
                one.PendingVChannels.ToList().ForEach(v => asked.Say($"  missing  {NameOf(v, names)}"));
            });
            return ExitCode.Clean;
        }

        var broadcasts = asked.Parsed.GetValue(State) is { } state
            ? await InStateAsync(asked.Cluster, state, cancellationToken)
            : await UnendedAsync(asked.Cluster, cancellationToken);
        asked.Print(broadcasts, () =>
        {
            var table = Lines.Columns("BROADCAST", "STATE", "SINCE", "PRESENT", "MISSING", "KIND");
            foreach (var broadcast in broadcasts)
            {
                table.AddRow(
                    Lines.Number(broadcast.BroadcastId),
                    $"{broadcast.State}",
                    InWords.Time(broadcast.CreatedAt),
                    Lines.Number(broadcast.Acked.Count),
                    Lines.Number(broadcast.PendingVChannels.Count),
                    Printable.Cell(broadcast.Kind));
            }

            asked.Output.Rows(table, "broadcast");
        });
        return ExitCode.Clean;
    }

    private static string NameOf(string vchannel, PartitionNames names)
    {
        var channel = VChannels.ChannelOf(vchannel);
        return names.Of(channel) + vchannel[channel.Length..];
    }

    private static string PositionOf(BroadcastAckView ack, PartitionNames names) =>
        names.IsPartition(VChannels.ChannelOf(ack.VChannel)) ? $"offset {Offsets.Of(ack.Lsn)}" : $"LSN {ack.Lsn}";

    /// <summary>All that have not ended.</summary>
    public static async Task<IReadOnlyList<BroadcastView>> UnendedAsync(ClusterApi cluster, CancellationToken cancellationToken) =>
    [
        .. await InStateAsync(cluster, BroadcastState.Pending, cancellationToken),
        .. await InStateAsync(cluster, BroadcastState.Replicated, cancellationToken),
    ];

    private static Task<IReadOnlyList<BroadcastView>> InStateAsync(
        ClusterApi cluster, BroadcastState state, CancellationToken cancellationToken) =>
        cluster.CallAsync(BroadcastRoutes.ListBroadcasts.With(InQuery.State, state.ToString()), cancellationToken);
}
