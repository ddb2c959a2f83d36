using System.Text.Json;
using Baton.Core.Metadata;
using Baton.Core.Pairs.Roles;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Json;
using Baton.Edge.Answers;
using Baton.Node.Recovery;
using Baton.Node.Runtime;

namespace Baton.Node.Tests.Http;

public sealed class ErrorReasonTests
{
    [Fact]
    public void A_reason_arrives_whatever_the_sentence()
    {
        ApiError[] errors =
        [
            MetadataRules.TopicExists("orders"), MirrorAccess.NotSecondary, MirrorAccess.Paused("b.west"), LongCalls.StillWorking,
            Assert.Throws<ApiException>(() => NewSession().Call(1)).Error, BindAfterRelease(),
        ];

        Every.Item(errors, error =>
        {
            Assert.NotNull(error.Reason);
            Assert.Equal(error.Reason, Received(Problem.From(error with { Detail = "In other words." })).Reason);
        });
    }

    [Fact]
    public void A_reason_of_a_later_release_is_read()
    {
        const string Json = """{"type":"t","title":"t","status":409,"detail":"d","code":"Conflict","reason":{"code":"New","offset":3}}""";

        Assert.Equal(new ErrorReason("New"), JsonSerializer.Deserialize<Problem>(Json, BatonJson.Options)!.Reason);
    }

    [Fact]
    public void A_stored_error_has_no_reason() => Assert.Equal(
        """{"code":"conflict","detail":"this cluster is not a secondary"}""",
        JsonSerializer.Serialize(MirrorAccess.NotSecondary, BatonJson.Options));

    private static ApiError Received(Problem sent)
    {
        var json = JsonSerializer.Serialize(sent, BatonJson.Options);
        return Problems.ErrorOf(sent.Status, JsonSerializer.Deserialize<Problem>(json, BatonJson.Options));
    }

    private static ReplicaSession NewSession() => new(TestMachine.Time, TimeSpan.FromMinutes(1));

    private static ApiError BindAfterRelease()
    {
        var session = NewSession();
        session.Bind(1, epoch: 1);
        session.Release(1);
        return Assert.Throws<ApiException>(() => session.Bind(1, epoch: 1)).Error;
    }
}
