using Baton.Core.Cluster;
using Baton.Core.Http.Messages;
using Baton.Functions.Tests.Harness;
using Baton.Functions.Tests.Pairs;
using Baton.Functions.Tests.Recovery;

namespace Baton.Functions.Tests.Runtime;

/// <summary>
/// The bodies of the control plane's orders as docs/reference/http-api.md has them, with each member left out, renamed, null and of every
/// other kind in turn: whatever a caller sends, it is told what is wrong with it, and then nothing was written.
/// </summary>
public sealed class ChangedBodyTests(ModelAccounts storage) : IClassFixture<ModelAccounts>
{
    /// <summary>Stands for a number that no request has had.</summary>
    private const string Fresh = "987654321";

    private const string GatewaySecret = "the secret of the gateways";

    private static readonly Dictionary<string, string> Bodies = new(StringComparer.Ordinal)
    {
        ["PUT replicate-configuration"] = """
            {"configuration":{"clusters":[{"clusterId":"a","uri":"http://a.example:7071","pchannels":["x1","x2"],"token":""},
              {"clusterId":"b","uri":"http://b.example:7171","pchannels":["ch1","ch2"]}],
              "topology":{"edges":[{"source":"b","target":"a"}]}},"forceUpdate":false,"waitMs":0,"dryRun":true}
            """,
        ["PUT channels/ch9"] = """{"replicationFactor":1}""",
        ["POST channels/ch1/move"] = """{"to":"n2"}""",
        ["POST rebalance"] = """{"dryRun":true}""",
        ["PUT pause"] = """{"forMs":3600000}""",
        ["POST topics/channels"] = """{"metadataTerm":1,"channels":[{"name":"orders-0","topicId":5,"replicationFactor":1}]}""",
        ["DELETE topics/channels"] = """{"metadataTerm":1,"channels":[{"name":"orders-0","topicId":5}]}""",
        ["PUT nodes/n3"] = """{"endpoint":"http://127.0.0.1:9/","zone":"z1","capacity":1,"instance":"i1","level":12}""",
        ["POST nodes/n1/heartbeat"] = """
            {"incarnation":1,"leaving":true,"channels":[{"name":"ch1","term":1,"role":"leader","flushedLsn":1,"committedLsn":1,
              "lastTerm":1,"lastCrc":1,"state":"following","awayMs":1,
              "missing":[{"source":"b","target":"a","ranges":[{"firstLsn":1,"lastLsn":2}]}],
              "cdc":[{"targetCluster":"a","phase":"shipping","ackedLsn":1,"lagMs":1,"reason":"r","broadcastId":1,
                "missing":[{"firstLsn":1,"lastLsn":2}]}]}]}
            """,
        ["POST nodes/n1/failed"] = """
            {"reason":"no answer","observedBy":"me","eventId":"e1","incarnation":1,"leaderships":[{"channel":"ch1","term":1}]}
            """,
        ["POST gateway/nodes/n1/failed"] = """{"reason":"no response","observedBy":"gateway-1","eventId":"e1","incarnation":1}""",
        ["POST witness/reports"] = """{"reportedBy":"n1","isRoutine":true}""",
        ["POST supersession"] = """{"version":1,"by":"a","broadcastId":5}""",
        ["POST nodes/n1/drill"] = """{"outageMs":5000,"dryRun":true}""",
        ["POST repairs/scan"] = """{"channel":"ch1"}""",
        ["POST mirror/sync-topics"] = """{"patterns":["orders"],"isChosen":true}""",
        ["POST topics/restore"] = """{"topic":"orders","at":"2026-01-01T00:00:00Z","newName":"before","replace":true,"dryRun":true}""",
        ["PUT mirror/suspended"] = """{"maxLagMs":0,"witness":{"uri":"https://w.example/witness/pair"},"isRestoring":true}""",
        ["PUT drills/drill-1"] = """
            {"nodeId":"n1","channel":"ch1","newLeader":"n2","acknowledged":100,"longestGapMs":400,"errors":0,"lost":0,"doubled":0,
              "misplaced":0,"restored":true}
            """,
        ["PUT switchover"] = $$"""{"to":"a","at":"{{VirtualClock.Start.AddDays(30):yyyy-MM-dd'T'HH:mm:ss'Z'}}"}""",
        ["POST cdc-tasks/ch1/a/report"] = """
            {"broadcastId":TASK,"ended":false,
              "departure":{"by":"a","broadcastId":5,"from":{"clusterId":"b","channel":"ch1","lsn":3,"timeTick":4}},
              "salvage":{"throughLsn":9,"count":1,"ranges":[{"firstLsn":4,"lastLsn":4,"count":1}]}}
            """,
        ["POST broadcasts"] = $$"""
            {"kind":"drop","vchannels":["ch1_v0","ch2"],"payload":"AAEC","broadcastId":{{Fresh}},
              "resourceKeys":[{"domain":"collection","key":"orders","shared":true}]}
            """,
        [$"POST broadcasts/{Fresh}/acks"] = """
            {"vchannel":"ch1","ack":{"lsn":5,"lastConfirmedLsn":5,"timeTick":6},
              "source":{"clusterId":"a","channel":"x1","lsn":1,"timeTick":2},
              "message":{"kind":"alterReplicateConfig","vchannels":["ch1","ch2"],"payload":"AAEC",
                "resourceKeys":[{"domain":"cluster","key":"c"}],
                "alterReplicateConfig":{"forced":false,"ignored":false,"configuration":{"topology":{"edges":[]},
                  "clusters":[{"clusterId":"b","uri":"http://b.example:7171","pchannels":["ch1","ch2"],"token":"t"}]}}}}
            """,
        ["POST recovery/assignments"] = """
            {"channel":"ch1","epoch":1,"recoveryTargets":{"n2":"catchup"},
              "replicas":[{"replicaId":"n2","endpoint":{"dataAddress":"N2","controlAddress":"N2","version":1}}]}
            """,
    };

    public static TheoryData<string> Requests => [.. Bodies.Keys];

    [Theory, Tier(Tier.Gate)]
    [MemberData(nameof(Requests))]
    public async Task A_body_that_is_not_right_is_refused_in_words_and_writes_nothing(string request)
    {
        await using var plane = await StartAsync();
        var task = (await plane.TasksAsync()).Tasks[0].BroadcastId;
        var whole = Bodies[request].Replace("TASK", $"{task}", StringComparison.Ordinal)
            .Replace("N2", NodeNetwork.EndpointOf("n2").ToString(), StringComparison.Ordinal);
        using var joins = JoiningNodes.Answer(new Uri("http://127.0.0.1:9/"), new ProcessIdentity("n3", ControlPlane.ClusterId));

        var first = await SendAsync(plane, request, whole, number: 1);

        // A choice of topics would go to a metadata leader.
        var isForNode = (request, first.Status) is ("POST mirror/sync-topics", 503);
        var needsTopics = (request, first.Status) is ("PUT mirror/suspended", 409) or ("POST topics/restore", 409 or 503);
        Assert.True(first.Status < 300 || isForNode || needsTopics, $"{first.Status}: {first.Body}");
        var number = 1;
        foreach (var body in BodyMistakes.Of(whole))
        {
            await SendAsync(plane, request, body, ++number);
        }
    }

    [Fact]
    public void Every_order_that_has_a_body_is_among_them()
    {
        // These have no body.
        var withBody = HttpRoutes.All
            .Where(f => f.Verb is "POST" or "PUT" || f.Name == "TopicChannelsDelete")
            .Where(f => f.Name is not ("NodeDrain" or "ProbeStart" or "MirrorProbe" or "PrimaryConfirm"))
            .Where(f => f.Name is not ("RestoreCancel" or "RestoreUndo" or "RepairConfirm"))
            .Select(f => f.Name);
        var tried = Bodies.Keys.Select(request => HttpRoutes.Find(request).Name);
        Assert.Equal(withBody.Order(StringComparer.Ordinal), tried.Order(StringComparer.Ordinal));
    }

    // A source whose channels have a copy each. What is accepted begins, and then waits: nothing writes beside the next request.
    private async Task<ControlPlane> StartAsync()
    {
        var plane = await ControlPlane.StartAsync(storage.NewAccount(), ("Cluster:GatewaySecret", GatewaySecret));
        await plane.WithTwoChannelsAsync();
        Assert.Equal(200, (await plane.UpdateAckedAsync(Clusters.BToA)).Status);
        await plane.ChangeChannelsAsync(c => c with
        {
            ReplicationFactor = 2,
            Replicas = [new ReplicaState(c.Leader == "n1" ? "n2" : "n1", ReplicaMode.Sync, ReplicaProgress.InSync, 0)],
        });
        foreach (var id in plane.Engine.InstanceIds)
        {
            await plane.Engine.EndOfAsync(id);
        }

        plane.Engine.BeforeActivity = _ => new TaskCompletionSource().Task;
        return plane;
    }

    private static async Task<Answer> SendAsync(ControlPlane plane, string request, string body, int number)
    {
        var fresh = $"{number}";
        var secret = request.StartsWith("POST gateway/", StringComparison.Ordinal) ? GatewaySecret : ControlPlane.Secret;
        var sent = Sent(plane);
        plane.Storage.Clear();
        Answer? answer = null;
        var fault = await Record.ExceptionAsync(async () => answer = await plane.SendAsync(
            request.Replace(Fresh, fresh, StringComparison.Ordinal),
            body.Replace(Fresh, fresh, StringComparison.Ordinal),
            ("Authorization", $"Bearer {secret}")));

        // The worker answers 500 to it.
        Assert.True(fault is null, $"{body}: {fault}");
        if (answer!.Status >= 300)
        {
            Assert.True(answer.Problem is { Detail.Length: > 0 } problem && problem.Status == answer.Status, $"{body}: {answer}");
            Assert.True(plane.Storage.Calls.All(c => c.StartsWith("GET", StringComparison.Ordinal)), $"{body}: {answer}, and it wrote");
            Assert.Equal(sent, Sent(plane));
        }

        return answer;
    }

    private static int Sent(ControlPlane plane) =>
        plane.Sent.In(QueueNames.Urgent).Count + plane.Sent.In(QueueNames.Routine).Count;
}
