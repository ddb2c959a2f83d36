using System.Text.Json;
using Baton.Core.Api;
using Baton.Core.Audit;
using Baton.Core.Groups;
using Baton.Core.Metadata;

namespace Baton.Core.Tests.Audit;

public sealed class UndoTests
{
    private static readonly DateTimeOffset At = new(2027, 1, 4, 11, 30, 0, TimeSpan.FromHours(1));
    private static readonly Author Ann = new("ann");

    [Theory]
    [InlineData("billing", "billing --yes -c b")]
    [InlineData("it's $HOME", @"'it'\''s $HOME' --yes -c b")]
    [InlineData("a\n'b", @"$'a\x0a\x27b' --yes -c b")]
    [InlineData("-g", "-c b --yes -- -g")]
    public void A_name_stays_one_argument(string name, string expected) =>
        Assert.Equal($"baton groups reset {expected}", UndoCommands.With(UndoCommands.Of("groups reset", name, "--yes"), "-c b"));

    [Theory]
    [InlineData("retention.ms", "9000", "5000", true)]
    [InlineData("retention.ms", "5000", "9000", false)]
    [InlineData("retention.ms", "-1", null, true)]
    [InlineData("retention.bytes", null, "100", true)]
    [InlineData("cleanup.policy", "compact", null, true)]
    [InlineData("cleanup.policy", null, "compact", true)]
    [InlineData("max.message.bytes", "9000", "5000", false)]
    public void A_config_that_can_remove_records_gets_a_restore_too(string key, string? old, string? value, bool removes)
    {
        var change = MetadataChange.Of(MetadataState.Empty, [new CreateTopic("t"), Set(old, "secret"), Set(value, null)], At)[^1];

        var alter = $"baton topics alter t {(old is null ? $"--delete-config {key}" : $"--config {key}={old}")}";
        var restore = "baton topics restore t --at 2027-01-04T10:29:59.999Z --as t-before-103000.000";
        Assert.Equal(removes ? [alter, restore] : [alter], change.Undo);
        Assert.Equal(old is null ? $"t ({key} unset)" : $"t ({key}={old})", change.Was);

        UpdateTopicConfig Set(string? to, string? token) =>
            new("t", new Dictionary<string, string?>(StringComparer.Ordinal) { [key] = to, ["token"] = token });
    }

    [Theory]
    [InlineData(0, 9, false)]
    [InlineData(0, 2, true)]
    [InlineData(2, 9, true)]
    [InlineData(2, 5, false)]
    public void A_commit_from_outside_is_a_reset_if_it_moves_back_or_the_group_has_had_members(int generation, long lsn, bool isReset)
    {
        var state = MetadataState.Empty.Apply(1, At, new CreateTopic("t", 2))
            .Apply(2, At, new SetGroupMembership("g", "g", new GroupMembership(generation, null, null, null, [])))
            .Apply(3, At, new CommitOffset("g", "t", 1, 5));

        var undo = GroupChanges.OfClient(state, [new CommitOffset("g", "t", 1, lsn)], At).SelectMany(c => c.Undo).SingleOrDefault();

        Assert.Equal(isReset ? "baton groups reset g --as-of 2027-01-04T10:29:59.999Z --topic t:1" : null, undo);
    }

    [Fact]
    public void A_burst_fits_a_few_rows_and_keeps_the_undo_of_a_change_that_risks_records()
    {
        var backlog = new ChangeBacklog();
        for (var i = 0; i < 5_000; i++)
        {
            var undo = $"baton topics alter t{i} --config max.message.bytes=1000000";
            backlog.Add(new("Changed", "topic", $"t{i}") { Undo = [undo], RisksRecords = i == 4_900 }, Ann, At);
        }

        var entries = Enumerable.Range(0, 100).Select(_ => backlog.Take("id")).OfType<ChangeEntry>().ToList();

        Assert.Equal((11, 5_000), (entries.Count, entries.Sum(e => e.Undo!.Count + (e.Omitted ?? 0))));
        Assert.Contains(" t4900 ", Assert.Single(entries[^1].Undo!), StringComparison.Ordinal);
        Assert.Contains(" t0 ", entries[0].Undo![^1], StringComparison.Ordinal);
        Assert.All(entries, e => Assert.InRange(JsonSerializer.Serialize(e, BatonJson.Options).Length, 1, 16_000));
    }

    [Fact]
    public void A_series_shows_its_first_changes_each_day_and_hides_no_other_author()
    {
        var (filter, change) = (new RepeatFilter(), new MetadataChange("Reset", "group", "g") { Series = new("g", 3) });

        Assert.Equal(6, Enumerable.Range(0, 2_000).Count(minute => filter.Passes(change, Ann, At.AddMinutes(minute))));
        Assert.True(filter.Passes(change, new Author("bob"), At.AddMinutes(2_000)));
        Assert.True(filter.Passes(change, Ann, At.AddMinutes(2_020)));
    }
}
