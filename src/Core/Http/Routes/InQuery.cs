namespace Baton.Core.Http.Routes;

/// <summary>The parameters of queries.</summary>
public static class InQuery
{
    public static RouteParameter<string> After { get; } = new("after", ParameterPlace.Query)
    {
        Description = "`next` of the previous page.",
    };

    public static RouteParameter<DateTimeOffset> At { get; } = new("at", ParameterPlace.Query)
    {
        Description = "The time.",
        IsRequired = true,
    };

    public static RouteParameter<string> Before { get; } = new("before", ParameterPlace.Query)
    {
        Description = "Searches up to 32 partitions backward, as in `0:latest,1:4711`. Repeat the request with each one's `olderOffset`.",
    };

    public static RouteParameter<long> BeforeNumber { get; } = new("before", ParameterPlace.Query)
    {
        Description = "Reads the last messages before this offset.",
    };

    public static RouteParameter<string> Channel { get; } = new("channel", ParameterPlace.Query) { Schema = "$ref: Id" };

    public static RouteParameter<string> ClientHost { get; } = new("clientHost", ParameterPlace.Query)
    {
        Description = "The client's address.",
    };

    public static RouteParameter<string> ClientId { get; } = new("clientId", ParameterPlace.Query) { Description = "The Kafka client id." };

    public static RouteParameter<bool> Copy { get; } = new("copy", ParameterPlace.Query)
    {
        Description = "A read-only copy gives its own offsets, instead of naming its former primary.",
    };

    public static RouteParameter<int> Count { get; } = new("count", ParameterPlace.Query)
    {
        Description = "How many of them.",
        Minimum = 1,
        Maximum = 10000,
        Default = 100,
    };

    public static RouteParameter<string> Cursor { get; } = new("cursor", ParameterPlace.Query)
    {
        Description = "From the previous response.",
    };

    public static RouteParameter<bool> Decode { get; } = new("decode", ParameterPlace.Query)
    {
        Description = "Adds each message's `text`, and applies `key`, `header` and `text` to the messages that were read.",
        Default = false,
    };

    public static RouteParameter<bool> Direct { get; } = new("direct", ParameterPlace.Query)
    {
        Description = "Handles the report without the queue.",
        Default = false,
    };

    public static RouteParameter<bool> DryRun { get; } = new("dryRun", ParameterPlace.Query)
    {
        Description = "Validates only. May be given in the body instead.",
        Default = false,
    };

    public static RouteParameter<long> End { get; } = new("end", ParameterPlace.Query)
    {
        Description = "The source's end offset.",
    };

    public static RouteParameter<long> From { get; } = new("from", ParameterPlace.Query)
    {
        Description = "The first LSN.",
        Minimum = 0,
        Default = 1,
    };

    public static RouteParameter<string> Group { get; } = new("group", ParameterPlace.Query)
    {
        Description = "Only this group, with each partition.",
    };

    public static RouteParameter<bool> Hash { get; } = new("hash", ParameterPlace.Query)
    {
        Description = "Adds the replica's hash.",
        Default = false,
    };

    public static RouteParameter<string[]> Header { get; } = new("header", ParameterPlace.Query)
    {
        Description = "`name` or `name=value`.",
        Schema = "maxItems: 8, items: {type: string, maxLength: 1000}",
    };

    public static RouteParameter<string> Id { get; } = new("id", ParameterPlace.Query)
    {
        Description = "Only those with this number or transactional id.",
    };

    public static RouteParameter<bool> IgnoreVeto { get; } = new("ignoreVeto", ParameterPlace.Query)
    {
        Description = "Skips the hook that may veto the switchover.",
        Default = false,
    };

    public static RouteParameter<long> Incarnation { get; } = new("incarnation", ParameterPlace.Query)
    {
        Description = "The incarnation that is meant.",
        Minimum = 1,
    };

    public static RouteParameter<string> Isolation { get; } = new("isolation", ParameterPlace.Query)
    {
        Description = "`all` returns every record as it is stored in the log.",
        Default = "committed",
        Schema = "enum: [committed, all]",
    };

    public static RouteParameter<string> Key { get; } = new("key", ParameterPlace.Query)
    {
        Description = "The whole key, as text or as hex after `0x`.",
        Schema = "maxLength: 1000",
    };

    public static RouteParameter<bool> Keys { get; } = new("keys", ParameterPlace.Query)
    {
        Description = "Also hashes each message, up to about 20,000.",
        Default = false,
    };

    public static RouteParameter<int> Last { get; } = new("last", ParameterPlace.Query)
    {
        Description = "How many to return.",
        Minimum = 1,
        Maximum = 1000,
        Default = 100,
    };

    public static RouteParameter<bool> Live { get; } = new("live", ParameterPlace.Query)
    {
        Description = "The leader adds rebalances and joining members.",
    };

    public static RouteParameter<bool> Local { get; } = new("local", ParameterPlace.Query)
    {
        Description = "The node that gets the request responds from its own replica, even if that is stale.",
        Default = false,
    };

    public static RouteParameter<bool> Look { get; } = new("look", ParameterPlace.Query)
    {
        Description = "Polls storage for up to 5 s.",
        Default = false,
    };

    public static RouteParameter<long> Lsn { get; } = new("lsn", ParameterPlace.Query)
    {
        Description = "Adds the record at this LSN.",
        Minimum = 1,
    };

    public static RouteParameter<int> Max { get; } = new("max", ParameterPlace.Query)
    {
        Description = "The page size.",
        Minimum = 1,
        Maximum = 1000,
        Default = 100,
    };

    public static RouteParameter<long> MaxBytes { get; } = new("maxBytes", ParameterPlace.Query)
    {
        Description = "Lowers the limit of 32 MiB.",
        Minimum = 1,
    };

    public static RouteParameter<bool> Messages { get; } = new("messages", ParameterPlace.Query)
    {
        Description = "Searches each log for its last message.",
    };

    public static RouteParameter<long> MinLsn { get; } = new("minLsn", ParameterPlace.Query)
    {
        Description = "The `lastLsn` of the caller's own write. The response includes that write. A node waits up to "
            + "`Metadata:ReadWaitMs` for it, and then asks the metadata leader. With `local=true` it responds 503 instead.",
        Minimum = 0,
    };

    public static RouteParameter<string> Name { get; } = new("name", ParameterPlace.Query)
    {
        Description = "Its name for Kafka clients.",
        IsRequired = true,
    };

    public static RouteParameter<string> Names { get; } = new("names", ParameterPlace.Query)
    {
        Description = "Only the topics with these stored names, separated by commas.",
    };

    public static RouteParameter<string> Node { get; } = new("node", ParameterPlace.Query)
    {
        Description = "The node to ping.",
        IsRequired = true,
    };

    public static RouteParameter<string> Offset { get; } = new("offset", ParameterPlace.Query)
    {
        Description = "`earliest`, `latest`, a Kafka offset, or -N for the last N messages (up to 1000).",
        Default = "earliest",
    };

    public static RouteParameter<long> OffsetNumber { get; } = new("offset", ParameterPlace.Query)
    {
        Description = "Starts each partition here instead.",
        Minimum = 0,
    };

    public static RouteParameter<int> Partition { get; } = new("partition", ParameterPlace.Query)
    {
        Description = "All by default.",
        Minimum = 0,
    };

    public static RouteParameter<bool> Partitions { get; } = new("partitions", ParameterPlace.Query)
    {
        Description = "Lists every partition.",
        Default = false,
    };

    public static RouteParameter<string> Peer { get; } = new("peer", ParameterPlace.Query)
    {
        Description = "The other cluster of the pair.",
        IsRequired = true,
        Schema = "$ref: Id",
    };

    public static RouteParameter<string[]> Principal { get; } = new("principal", ParameterPlace.Query)
    {
        Description = "The names whose ACLs restrict a pattern; none for the superuser.",
    };

    public static RouteParameter<string> Replica { get; } = new("replica", ParameterPlace.Query)
    {
        Description = "The replica's node id.",
        IsRequired = true,
        Schema = "$ref: Id",
    };

    public static RouteParameter<bool> Salvage { get; } = new("salvage", ParameterPlace.Query)
    {
        Description = "Also shows void records and retired partitions. Superuser only.",
        Default = false,
    };

    public static RouteParameter<string> Search { get; } = new("search", ParameterPlace.Query)
    {
        Description = "Text that the name contains, in any case.",
    };

    public static RouteParameter<int> Shift { get; } = new("shift", ParameterPlace.Query)
    {
        Description = "Starts this many messages after the offset, or before it if negative. The offset is first limited to the "
            + "log. Messages of open transactions count.",
        Minimum = -1000000,
        Maximum = 1000000,
        Default = 0,
    };

    public static RouteParameter<long> Since { get; } = new("since", ParameterPlace.Query)
    {
        Description = "A version. The request waits for a higher one.",
        Minimum = 0,
    };

    public static RouteParameter<long> SinceMs { get; } = new("sinceMs", ParameterPlace.Query)
    {
        Description = "A Unix time to start at instead.",
        Minimum = 0,
    };

    public static RouteParameter<DateTimeOffset> SinceTime { get; } = new("since", ParameterPlace.Query)
    {
        Description = "Starts each partition at this time.",
    };

    public static RouteParameter<int> Skip { get; } = new("skip", ParameterPlace.Query)
    {
        Description = "Rows before the page.",
        Minimum = 0,
        Default = 0,
    };

    public static RouteParameter<string> Sort { get; } = new("sort", ParameterPlace.Query)
    {
        Description = "Figures descend.",
        Schema = "enum: [name, size, rate, partitions]",
    };

    public static RouteParameter<long> Start { get; } = new("start", ParameterPlace.Query)
    {
        Description = "The source's log start offset.",
        Default = 0,
    };

    public static RouteParameter<string> State { get; } = new("state", ParameterPlace.Query)
    {
        Schema = "enum: [running, superseded, ended]",
    };

    public static RouteParameter<string> Status { get; } = new("status", ParameterPlace.Query)
    {
        Description = "Only running operations.",
        Schema = "enum: [running]",
    };

    public static RouteParameter<string> Text { get; } = new("text", ParameterPlace.Query)
    {
        Description = "A part of the key, the value or a header. Case counts.",
        Schema = "maxLength: 1000",
    };

    public static RouteParameter<long> Through { get; } = new("through", ParameterPlace.Query)
    {
        Description = "The last LSN. Default: the end.",
        Minimum = 0,
    };

    public static RouteParameter<int> TimeoutMs { get; } = new("timeoutMs", ParameterPlace.Query)
    {
        Description = "The least time to wait.",
        Minimum = 0,
        Maximum = 3000,
    };

    public static RouteParameter<string> To { get; } = new("to", ParameterPlace.Query)
    {
        Description = "The secondary.",
        Schema = "$ref: Id",
    };

    public static RouteParameter<long> ToNumber { get; } = new("to", ParameterPlace.Query)
    {
        Description = "The offset after the range.",
        IsRequired = true,
    };

    public static RouteParameter<long> TopicId { get; } = new("topicId", ParameterPlace.Query)
    {
        Description = "The topic's id.",
        IsRequired = true,
        Minimum = 1,
    };

    public static RouteParameter<int> UtcOffsetMinutes { get; } = new("utcOffsetMinutes", ParameterPlace.Query)
    {
        Description = "For a time without a zone.",
        Default = 0,
    };

    public static RouteParameter<bool> VerifySnapshot { get; } = new("verifySnapshot", ParameterPlace.Query) { Default = false };

    public static RouteParameter<long> Version { get; } = new("version", ParameterPlace.Query)
    {
        Description = "The version from `/transactions/lookup` when the request reached its gateway. An attempt that the producer "
            + "has moved past writes nothing.",
        Minimum = 0,
        Default = 0,
    };

    public static RouteParameter<int> VersionNumber { get; } = new("version", ParameterPlace.Query)
    {
        Description = "The API version of the client's request.",
        Minimum = 0,
    };

    public static RouteParameter<int> WaitMs { get; } = new("waitMs", ParameterPlace.Query)
    {
        Description = "The duration.",
        Minimum = 0,
        Maximum = 60000,
        Default = 0,
    };
}
