using System.Text.Json;
using Baton.Core.Coordination.Groups;
using Baton.Core.Metadata;
using Baton.Core.Monitoring.Audit;
using Baton.Core.Restore;
using Baton.Core.Runtime.Json;
using Baton.Core.Runtime.Text;

namespace Baton.Core.Tests.Monitoring.Audit;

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
        Assert.Equal($"baton groups reset {expected}", UndoCommands.With(CommandLines.Of("groups reset", name, "--yes"), "-c b"));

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
        var restore = "baton topics restore t --at 2027-01-04T10:29:59.999Z --as before-103000.000-e3b98a4d";
        Assert.Equal(removes ? [alter, restore] : [alter], change.Undo);
        Assert.Equal(old is null ? $"t ({key} unset)" : $"t ({key}={old})", change.Was);

        UpdateTopicConfig Set(string? to, string? token) =>
            new("t", new Dictionary<string, string?>(StringComparer.Ordinal) { [key] = to, ["token"] = token });
    }

    [Theory]
    [InlineData("", "file.delete.delay.ms=60000", "removed before 2027-01-04 10:29:00Z")]
    [InlineData("file.delete.delay.ms=172800000", "", "removed before 2027-01-03 10:30:00Z")]
    [InlineData("file.delete.delay.ms=60000", "", null)]
    [InlineData("cleanup.policy=compact", "cleanup.policy=compact max.compaction.lag.ms=60000", "replaced before 2027-01-04 10:29:00Z")]
    [InlineData("max.compaction.lag.ms=60000", "cleanup.policy=compact max.compaction.lag.ms=60000", "no time before 2027-01-04 10:30")]
    [InlineData("cleanup.policy=compact max.compaction.lag.ms=9", "cleanup.policy=compact max.compaction.lag.ms=60000", null)]
    [InlineData("", "max.compaction.lag.ms=60000", null)]
    public void A_change_that_ends_restorability_names_the_times(string old, string now, string? loss)
    {
        var removal = Configs(old).ToDictionary(c => c.Key, _ => (string?)null, StringComparer.Ordinal);
        var changes = removal.Where(c => !Configs(now).ContainsKey(c.Key)).Concat(Configs(now)).ToDictionary(StringComparer.Ordinal);
        MetadataCommand[] commands = [new CreateTopic("t"), new UpdateTopicConfig("t", Configs(old)), new UpdateTopicConfig("t", changes)];

        var subject = MetadataChange.Of(MetadataState.Empty, commands, At)[^1].Subject;

        Assert.Equal(loss is not null, subject.Contains(loss ?? "restored", StringComparison.Ordinal));

        static Dictionary<string, string?> Configs(string text) => text.Split(' ', StringSplitOptions.RemoveEmptyEntries)
            .Select(pair => pair.Split('=')).ToDictionary(pair => pair[0], pair => (string?)pair[1], StringComparer.Ordinal);
    }

    [Theory]
    [InlineData("file.delete.delay.ms", "--config cleanup.policy=compact", "--config file.delete.delay.ms=60000")]
    [InlineData("max.compaction.lag.ms", "--config cleanup.policy=compact", "--config max.compaction.lag.ms=60000")]
    [InlineData(null, null, "--config cleanup.policy=compact --config max.compaction.lag.ms=60000")]
    public void A_window_or_a_deadline_returns_after_the_restore(string? removed, string? first, string last)
    {
        var key = removed ?? "max.compaction.lag.ms";
        var old = new Dictionary<string, string?>(StringComparer.Ordinal) { ["cleanup.policy"] = "compact", [key] = "60000" };
        var now = new Dictionary<string, string?>(StringComparer.Ordinal)
        {
            ["cleanup.policy"] = null,
            [key] = removed is null ? "60000" : null,
        };
        MetadataCommand[] commands = [new CreateTopic("t"), new UpdateTopicConfig("t", old), new UpdateTopicConfig("t", now)];

        var undo = MetadataChange.Of(MetadataState.Empty, commands, At)[^1].Undo;

        Assert.Equal(first is null ? [] : [$"baton topics alter t {first}"], undo.SkipLast(2));
        Assert.Equal([UndoCommands.RestoreBefore("t", At), $"baton topics alter t {last}"], undo.TakeLast(2));
    }

    [Fact]
    public void An_entry_of_several_changes_has_all_restores_before_any_window()
    {
        var backlog = new ChangeBacklog();
        foreach (var n in (int[])[1, 2])
        {
            string[] undo = [$"baton topics restore t {n}", $"baton topics alter t {n} --delete-config file.delete.delay.ms"];
            backlog.Add(new("Changed", "topic", "t") { Undo = undo }, Ann, At);
        }

        var commands = backlog.Take("id")!.Undo!.Select(line => line[13..].Split(" --")[0]);
        Assert.Equal(["restore t 2", "restore t 1", "alter t 2", "alter t 1"], commands);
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
        Every.Item(entries, e => Assert.InRange(JsonSerializer.Serialize(e, BatonJson.Options).Length, 1, 16_000));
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
