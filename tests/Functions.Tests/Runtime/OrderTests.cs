using System.Text.Json;
using Baton.Core.Cluster.Operations;
using Baton.Core.Http.Messages;
using Baton.Core.Pairs.Mirroring;
using Baton.Core.Runtime.Json;
using Baton.Core.Runtime.Text;
using Baton.Functions.Runtime;
using Baton.Functions.Tests.Harness;

namespace Baton.Functions.Tests.Runtime;

/// <summary>Who gives an order, and why.</summary>
public sealed class OrderTests(ModelAccounts storage) : IClassFixture<ModelAccounts>
{
    [Fact]
    public async Task An_operation_and_its_row_on_the_timeline_say_who_ordered_it_and_why()
    {
        await using var plane = await StartAsync();

        var move = await plane.SendAsync(
            "POST channels/ch1/move",
            """{"to":"n2"}""",
            (BatonHeaders.By, "UTF-8''J%C3%BCrgen"),
            (BatonHeaders.Reason, "n1 is <b>hot</b>"));
        var id = move.Read<OperationAccepted>().OperationId;
        await plane.SendHeartbeatsAsync();
        await plane.Engine.EndOfAsync($"{id}-1");
        Assert.Equal(OperationStatus.Succeeded, (await OperationAsync(plane, id)).Status);

        var operation = await OperationAsync(plane, id);
        var moved = Assert.Single(await plane.TimelineAsync(), e => e.Kind == TimelineKinds.Moved);
        Assert.Equal(("a key of the function app (client: Jürgen)", "n1 is <b>hot</b>"), (operation.By, operation.Reason));
        Assert.Equal((operation.By, operation.Reason), (moved.By, moved.Reason));
    }

    [Fact]
    public async Task A_command_that_leaves_nothing_else_is_on_the_timeline_with_its_principal_before_what_the_caller_says()
    {
        await using var plane = await StartAsync();

        await plane.SendAsync("PUT channels/ch3", "{}");
        await plane.SendAsync("PUT channels/ch4", "{}", (BatonHeaders.By, "anna\r\nforged"));
        await plane.SendAsync("PUT channels/ch5", "{}", ("Authorization", $"Bearer {ControlPlane.Secret}"));

        Assert.Equivalent(
            (string[])
            [
                "Channel ch3 was created. By a key of the function app",
                "Channel ch4 was created. By a key of the function app (client: anna_forged)",
                "Channel ch5 was created. By a node",
            ],
            (await plane.TimelineAsync()).Where(e => e.Kind == TimelineKinds.Ordered).Select(e => $"{e.Summary} By {e.By}"),
            strict: true);
    }

    [Theory]
    [InlineData("x")]
    [InlineData("\"")]
    [InlineData("😀")]
    public void The_longest_author_of_a_promotion_fits_into_a_report_to_any_release(string character)
    {
        var report = new SupersessionReport(long.MaxValue, new string('b', Names.MaxLength), long.MaxValue, long.MaxValue)
        {
            Author = SupersessionReport.Shorten(string.Concat(Enumerable.Repeat(character, 1_000))),
        };

        Assert.InRange(JsonSerializer.SerializeToUtf8Bytes(report, BatonJson.Options).Length, 500, 1_024);
    }

    [Theory]
    [InlineData(BatonHeaders.By, OrderNote.MaxBy)]
    [InlineData(BatonHeaders.Reason, OrderNote.MaxReason)]
    public async Task A_text_that_is_too_long_is_refused_before_anything_is_done(string header, int most)
    {
        await using var plane = await StartAsync();

        var tooLong = await plane.SendAsync("PUT channels/ch3", "{}", (header, new string('x', most + 1)));
        var whole = await plane.SendAsync("PUT channels/ch4", "{}", (header, new string('x', most)));

        Assert.Equal((400, 201), (tooLong.Status, whole.Status));
        Assert.Matches($@"{header} .*at most {most} .* {most + 1}\b", tooLong.Problem.Detail);
        Assert.False((await plane.StateAsync()).Channels.ContainsKey("ch3"));
    }

    private async Task<ControlPlane> StartAsync()
    {
        var plane = await ControlPlane.StartAsync(storage.NewAccount());
        await plane.WithTwoChannelsAsync();
        return plane;
    }

    private static async Task<Operation> OperationAsync(ControlPlane plane, string id) =>
        (await plane.SendAsync($"GET operations/{id}")).Read<Operation>();
}
