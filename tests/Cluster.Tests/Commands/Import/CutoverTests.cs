using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Interception;
using Baton.Core.Http.Messages;
using Baton.Kafka;

namespace Baton.Cluster.Tests.Commands.Import;

/// <summary><c>baton import cutover</c>. The source's topic has ten messages, which are imported, and its group is at offset 4.</summary>
public sealed class CutoverTests
{
    private const string Topic = "Orders", Group = "Billing", Cutover = "cutover --yes --quiet-time 2";

    [Fact, Tier(Tier.Nightly)]
    public Task A_cutover_is_refused_while_either_side_is_in_use() => RunAsync(async move =>
    {
        await move.ExpectAsync("cutover --quiet-time 1", 1, "Nothing was done");
        await DuringAsync(() => move.WriteAsync(Topic, 0, 1), "written to: Orders-0");
        await DuringAsync(() => move.CommitAsync(move.Source, Group, Topic, 5), "group Billing is still committing offsets");

        var member = new GroupMember(move.ClientOf(move.Source), Group, Topic);
        await member.JoinAsync();
        await move.ExpectAsync(Cutover, 1, "group Billing is active", " 1 member", "session times out", "--ignore-groups");
        await member.LeaveAsync();

        member = new GroupMember(move.ClientOf(move.Target), Group, Topic);
        await member.JoinAsync();
        await move.ExpectAsync(Cutover, 1, "group Billing has 1 member in Baton");
        await member.LeaveAsync();

        await move.ExpectAsync($"{Cutover} --dry-run", 0, "ready for a cutover", " 1 topic (Orders)", " 1 group");
        Assert.Equal(KafkaError.PolicyViolation, await move.TryWriteToTargetAsync(Topic));
        Assert.Equal(-1, (await move.CommittedAsync(Group, Topic)).Offset);

        await move.ExpectAsync(Cutover);
        Assert.Equal(11, (await move.UntilEqualAsync(Topic))[0].Messages.Count);
        Assert.Equal(5, (await move.CommittedAsync(Group, Topic)).Offset);

        async Task DuringAsync(Func<Task> useAsync, string refusal)
        {
            var cutover = move.Start(Cutover);
            await move.Cluster.AdvanceAsync(TimeSpan.FromSeconds(1));
            await useAsync();
            Move.Check(await cutover.Result, 1, refusal);
        }
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_cutover_follows_a_source_that_has_purged_and_grown_and_its_dry_run_changes_nothing() => RunAsync(async move =>
    {
        const string Warning = @"Warning: Orders-0: .*deleted offsets 10 to 14\b";
        await move.WriteAsync(Topic, 0, 5);
        await move.CommitAsync(move.Source, Group, Topic, 15);
        await move.DeleteRecordsAsync(Topic, 0, 15);
        await move.Admin.GrowTopicAsync(Topic, 2);
        await move.WriteAsync(Topic, 1, 1);

        Assert.Matches(Warning, (await move.ExpectAsync("--dry-run")).Output);
        Assert.Matches(Warning, (await move.ExpectAsync($"{Cutover} --dry-run", 0, "ready for a cutover")).Output);
        Assert.Equal(10, Assert.Single(await move.ReadAsync(move.Target, Topic)).Messages.Count);

        Assert.Matches(Warning, (await move.ExpectAsync(Cutover)).Output);
        Assert.Equal(15, (await move.UntilEqualAsync(Topic))[0].LogStart);
        Assert.Equal(15, (await move.CommittedAsync(Group, Topic)).Offset);
        await move.ExpectAsync("verify");
    });

    [Fact]
    public Task An_overridden_cutover_leaves_an_active_group_alone_and_puts_no_offset_beyond_the_end() => RunAsync(async move =>
    {
        await move.BeginAsync(Topic, 0);
        await move.CommitAsync(move.Source, "uncommitted", Topic, 12);
        await new GroupMember(move.ClientOf(move.Target), Group, Topic).JoinAsync();

        var run = await move.ExpectAsync($"{Cutover} --ignore-writes --ignore-groups");

        Assert.Matches(@"Orders-0 ends\D* 10 in Baton\D* 12 .*source", run.Output);
        Assert.Equal(-1, (await move.CommittedAsync(Group, Topic)).Offset);
        Assert.Equal(10, (await move.CommittedAsync("uncommitted", Topic)).Offset);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_cutover_waits_for_an_open_transaction_that_holds_the_first_offset_of_a_group_in_its_topic() => RunAsync(async move =>
    {
        await move.Admin.CreateTopicAsync("other", 1);
        await move.CommitAsync(move.Source, "new", "other", 0);
        var commitAsync = await move.BeginCommitAsync("new", Topic, 6);

        var cutover = move.Start($"{Cutover} --include {Topic}");
        await move.Cluster.AdvanceAsync(TimeSpan.FromSeconds(20));
        await commitAsync();

        Move.Check(await cutover.Result, 0);
        Assert.Equal(6, (await move.CommittedAsync("new", Topic)).Offset);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_cutover_does_not_wait_for_offsets_in_other_topics() => RunAsync(async move =>
    {
        await move.Admin.CreateTopicAsync("other", 1);
        await move.CommitAsync(move.Source, Group, "other", 0);
        await move.BeginCommitAsync(Group, "other", 1);
        var began = move.Cluster.Now;

        await move.ExpectAsync($"{Cutover} --include {Topic}");

        Assert.InRange(move.Cluster.Now - began, TimeSpan.Zero, TimeSpan.FromSeconds(20));
        Assert.Equal(4, (await move.CommittedAsync(Group, Topic)).Offset);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_killed_cutover_is_repeated_without_moving_an_offset_back() => RunAsync(async move =>
    {
        await move.CommitAsync(move.Source, "stayed", Topic, 2);
        await KillAtAsync("POST /metadata/reset-offsets");
        await KillAtAsync("POST /metadata/commands");
        Assert.Equal(KafkaError.PolicyViolation, await move.TryWriteToTargetAsync(Topic));
        Assert.Equal(4, (await move.CommittedAsync(Group, Topic)).Offset);

        await move.CommitAsync(move.Target, Group, Topic, 8);
        await move.CommitAsync(move.Source, "stayed", Topic, 3);
        await move.ExpectAsync(Cutover, 0, "group Billing keeps its offsets in Orders-0");
        Assert.Equal((8, 3), ((await move.CommittedAsync(Group, Topic)).Offset, (await move.CommittedAsync("stayed", Topic)).Offset));

        await move.CommitAsync(move.Target, Group, Topic, 1);
        await move.ExpectAsync(Cutover, 0, "Nothing to cut over");
        Assert.Equal(1, (await move.CommittedAsync(Group, Topic)).Offset);

        async Task KillAtAsync(string route)
        {
            var tap = Tap.Reject(move.Target.Gateways[0], route, 503);
            var cutover = move.Start(Cutover);
            await move.Cluster.UntilAsync($"the cutover has reached {route}", () => tap.Count > 0);
            cutover.Process.Kill();
            await move.Cluster.AdvanceAsync(TimeSpan.FromSeconds(1));
            tap.Remove();
        }
    });

    [Fact]
    public Task A_group_that_the_source_still_serves_below_its_start_goes_on_at_the_start() => RunAsync(async move =>
    {
        var endAsync = await move.BeginAsync(Topic, 0);
        await endAsync(true);
        await move.Cluster.AdvanceAsync(TimeSpan.FromSeconds(1));
        await move.WriteAsync(Topic, 0, 1);
        var start = (await move.ReadAsync(move.Source, Topic))[0].Messages[^1].Offset;
        await move.CommitAsync(move.Source, "on-the-marker", Topic, start - 1);
        await move.DeleteRecordsAsync(Topic, 0, start);

        // A source of 0.9.0 lists its first retained offset as the start.
        Tap.Rewrite<OffsetsAnswer>(
            move.Source.Nodes[0],
            "POST /channels/offsets",
            (_, listed) => new([.. listed.Channels.Select(found => found with { Lsn = found.Lsn })]));
        await move.ExpectAsync(Cutover);

        Assert.Equal(start, (await move.CommittedAsync("on-the-marker", Topic)).Offset);
        Assert.Equal(4, (await move.CommittedAsync(Group, Topic)).Offset);
    });

    private static Task RunAsync(Func<Move, Task> test) => Move.RunAsync(async move =>
    {
        await move.Admin.CreateTopicAsync(Topic, 1);
        await move.WriteAsync(Topic, 0, 10);
        await move.CommitAsync(move.Source, Group, Topic, 4);
        await move.ExpectAsync("--once");
        await test(move);
    });
}
