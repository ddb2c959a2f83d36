using Baton.Core.Metadata;
using Baton.Core.Runtime.Errors;

namespace Baton.Core.Tests.Log.Import;

/// <summary>Who may change the state of an import. The topic <c>importing</c> has id 1, and <c>plain</c> has id 2.</summary>
public sealed class TopicImportTests
{
    private static readonly MetadataState State = MetadataState.Empty
        .Apply(1, DateTimeOffset.UnixEpoch, new CreateTopic("importing", Config: Source("kafka")!))
        .Apply(2, DateTimeOffset.UnixEpoch, new CreateTopic("plain"));

    private static readonly Dictionary<string, MetadataCommand> Commands = new(StringComparer.Ordinal)
    {
        ["finish"] = TopicImport.Finish("importing", 1),
        ["finish again"] = TopicImport.Finish("plain", 2),
        ["finish an earlier topic"] = TopicImport.Finish("importing", 7),
        ["begin to end"] = TopicImport.BeginEnding(State.Topics["importing"]),
        ["begin to end without the id"] = TopicImport.BeginEnding(State.Topics["importing"]) with { ImportId = null },
        ["begin to end a plain topic"] = TopicImport.BeginEnding(State.Topics["plain"]),
        ["remove the config"] = new UpdateTopicConfig("importing", Source(null)),
        ["write the config back"] = new UpdateTopicConfig("importing", Source("kafka")),
        ["change the source"] = new UpdateTopicConfig("importing", Source("other")) { ImportId = 1 },
        ["begin again"] = new UpdateTopicConfig("plain", Source("kafka")) { ImportId = 2 },
        ["create without a source"] = new CreateTopic("new", Config: Source("")!),
        ["grow"] = new GrowTopic("importing", 2),
        ["grow as the importer"] = new GrowTopic("importing", 2) { ImportId = 1 },
        ["delete"] = new DeleteTopic("importing"),
    };

    [Theory]
    [InlineData("finish", null)]
    [InlineData("finish again", null)]
    [InlineData("finish an earlier topic", ApiErrorCode.Conflict)]
    [InlineData("begin to end", null)]
    [InlineData("begin to end without the id", ApiErrorCode.InvalidArgument)]
    [InlineData("begin to end a plain topic", ApiErrorCode.InvalidArgument)]
    [InlineData("remove the config", ApiErrorCode.InvalidArgument)]
    [InlineData("write the config back", null)]
    [InlineData("change the source", ApiErrorCode.InvalidArgument)]
    [InlineData("begin again", ApiErrorCode.InvalidArgument)]
    [InlineData("create without a source", ApiErrorCode.InvalidArgument)]
    [InlineData("grow", ApiErrorCode.Conflict)]
    [InlineData("grow as the importer", null)]
    [InlineData("delete", null)]
    public void Only_the_importer_ends_or_grows_an_import_and_nobody_begins_it_again(string command, ApiErrorCode? error) =>
        Assert.Equal(error, MetadataRules.Check(State, Commands[command])?.Code);

    private static Dictionary<string, string?> Source(string? source) => new(StringComparer.Ordinal) { ["baton.import"] = source };
}
