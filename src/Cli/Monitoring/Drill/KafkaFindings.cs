using System.Net.Sockets;
using System.Security.Authentication;
using Baton.Cli.Kafka;
using Baton.Cli.Monitoring.Doctor;
using Baton.Cli.Pairs;
using Baton.Cli.Runtime.Connections;
using Baton.Cli.Runtime.Text;
using Baton.Core.Pairs.Roles;
using Baton.Core.Runtime.Time;
using Baton.Kafka;
using Baton.Kafka.Messages;
using ChannelTime = Baton.Core.Http.Messages.ChannelTime;

namespace Baton.Cli.Monitoring.Drill;

/// <summary>
/// Logs in at the secondary's Kafka listener and reads one batch. It joins no group and creates no topic. A gateway never fetches from
/// the other cluster, so a batch that arrives is the secondary's.
/// </summary>
internal static class KafkaFindings
{
    private const string Login = "Kafka login", Read = "Kafka read", Address = "Kafka address";
    private const string User = "baton-drill";
    private const int MaxPartitions = 100, FetchWaitMs = 5_000, FetchBytes = 1_024;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    /// <summary>The login, and the read if that has passed.</summary>
    /// <param name="pair">The clusters.</param>
    /// <param name="usesTls">Null for TLS unless a gateway on this machine has none: SASL/PLAIN sends the secret as it is.</param>
    /// <param name="ct">Ends it.</param>
    public static async Task<IEnumerable<Finding>> ProbeAsync(DrilledPair pair, bool? usesTls, CancellationToken ct)
    {
        var secondary = pair.Secondary;
        var configuration = secondary.View.Configuration!;
        var (advertised, configured) = (await AttachedCluster.KafkaOfAsync(secondary.Api, ct), configuration.Find(secondary.Id)!.Kafka);
        var findings = await ProbeAsync(secondary, advertised ?? configured, usesTls, ct);
        if (advertised is null || advertised == configured || configuration.Topics is null)
        {
            return findings;
        }

        // The primary tells its clients the address in the configuration. That may be another gateway's, or an old one.
        var fix = $"Run `{pair.AttachCommand}`, which stores {advertised}.";
        if (configured is null)
        {
            return [.. findings, new(Address, Verdict.Note, $"the configuration has none, so clients must know {advertised}.", fix)];
        }

        var login = (await ProbeAsync(secondary, configured, usesTls, ct))[0];
        return [.. findings, login with { What = Address, Fix = login.Verdict == Verdict.Ok ? null : $"Clients are sent there. {fix}" }];
    }

    private static async Task<List<Finding>> ProbeAsync(DrilledCluster secondary, string? text, bool? usesTls, CancellationToken ct)
    {
        if (KafkaAddress.Parse(text) is not { } address)
        {
            var fix = "If it has Kafka clients, set Kafka:Port on its gateway, connect it with --gateway, and attach it again.";
            return [new(Login, Verdict.Note, $"not checked: no Kafka address of {secondary.Id} is known.", fix)];
        }

        var token = await secondary.Api.TokenAsync(ct);
        if ((token ?? secondary.Api.Cluster.Secrets.ClientSecret) is not { } secret)
        {
            return [new(Login, Verdict.Wrong, $"there is no client secret in {secondary.Api.Cluster.Secrets.Origin}.", "Add it there.")];
        }

        var tls = usesTls
            ?? (secondary.Api.Cluster.Profile.Gateway?.Scheme == "https" || !new UriBuilder("kafka", address.Host).Uri.IsLoopback);
        if (token is not null && !tls && !new UriBuilder("kafka", address.Host).Uri.IsLoopback)
        {
            return [new(Login, Verdict.Note, $"not checked: no access token is sent to {text} without TLS.")];
        }

        var listener = $"{text} {(tls ? "with" : "without")} TLS";
        using var trust = secondary.Api.Cluster.Profile.LoadTrust();
        using var limit = new Deadline(Timeout, Machine.Time, ct);
        List<Finding> findings = [];
        try
        {
            await using var connection = await KafkaConnection.OpenAsync(address, User, limit.Token);
            if (tls)
            {
                await connection.StartTlsAsync(trust.ClientOptions(), limit.Token);
            }

            await connection.NegotiateAsync(limit.Token);
            findings.Add(token is null
                ? await LogInAsync(connection, listener, secret, limit.Token)
                : await LogInWithTokenAsync(connection, listener, secret, limit.Token));
            if (findings[0].Verdict == Verdict.Ok)
            {
                findings.Add(await ReadAsync(connection, secondary, limit.Token));
            }
        }
        catch (Exception e) when (e is IOException or SocketException or AuthenticationException or KafkaFormatException or SourceException
            || (e is OperationCanceledException && !ct.IsCancellationRequested))
        {
            var cause = e switch
            {
                OperationCanceledException => $"no response within {Timeout.TotalSeconds} s",
                EndOfStreamException => "the gateway closed the connection",
                _ => e.GetBaseException().Message.TrimEnd('.'),
            };
            var fix = findings.Count > 0 ? "See the gateway's log."
                : e is AuthenticationException ? ClusterApi.TlsAdvice
                : $"Check that the gateway runs and that this machine reaches it. If the listener {(tls ? "has no" : "has a")} "
                    + $"certificate, add --kafka-tls {(tls ? "false" : "true")}.";
            findings.Add(new(findings.Count > 0 ? Read : Login, Verdict.Wrong, $"{listener}: {cause}.", fix));
        }

        return findings;
    }

    private static async Task<Finding> LogInAsync(KafkaConnection connection, string listener, string secret, CancellationToken ct)
    {
        var error = (await new SaslLogin(SaslLogin.Plain, User, secret).RunAsync(connection, ct)).Error;
        return error == KafkaError.None
            ? new(Login, Verdict.Ok, $"{listener} accepts the client secret by SASL/PLAIN")
            : new(Login, Verdict.Wrong, $"{listener} rejected the client secret: {error}.",
                $"Compare it with the gateway's Cluster:ClientSecret, and check that no user is named {User}.");
    }

    private static async Task<Finding> LogInWithTokenAsync(KafkaConnection connection, string listener, string token, CancellationToken ct)
    {
        var error = (await new SaslLogin(SaslLogin.OAuthBearer, "", token).RunAsync(connection, ct)).Error;
        return error == KafkaError.None
            ? new(Login, Verdict.Ok, $"{listener} accepts the access token by SASL/OAUTHBEARER")
            : new(Login, Verdict.Wrong, $"{listener} rejected the access token: {error}.", "Check the gateway's Oidc settings.");
    }

    private static async Task<Finding> ReadAsync(KafkaConnection connection, DrilledCluster secondary, CancellationToken ct)
    {
        var all = new MetadataRequest(Topics: null, AllowAutoTopicCreation: false);
        var metadata = await connection.CallAsync<MetadataResponse>(all, ct);
        var partitions = metadata.Topics
            .Where(t => secondary.View.Configuration!.Topics?.Matches(t.Name!) != false)
            .SelectMany(t => t.Partitions.Select(p => (Topic: t.Name!, p.Index)))
            .OrderBy(p => p.Index)
            .Take(MaxPartitions)
            .ToList();
        if (partitions.Count == 0)
        {
            return new(Read, Verdict.Note, $"{secondary.Id} serves metadata, and has no mirrored topic to read.");
        }

        var (starts, ends) = (await OffsetsAsync(ChannelTime.Earliest), await OffsetsAsync(ChannelTime.Latest));
        if (starts.Concat(ends).FirstOrDefault(o => o.Value.Error != KafkaError.None) is { Value: { } failed, Key: var of })
        {
            return Failure($"{of.Topic}-{of.Index}", failed.Error);
        }

        if (partitions.Find(p => ends[p].Offset > starts[p].Offset) is not ({ } topic, var index))
        {
            return new(Read, Verdict.Note, $"{secondary.Id} serves offsets of {Lines.Count(partitions.Count, "partition")}, all empty.");
        }

        var offset = ends[(topic, index)].Offset - 1;
        FetchTopic wanted = new(topic, [new FetchPartition(index, -1, offset, -1, -1, FetchBytes)]);
        var fetch = new FetchRequest(
            -1, FetchWaitMs, MinBytes: 1, FetchBytes, IsolationLevel: 0, 0, SessionEpoch: -1, [wanted], [], RackId: secondary.Id);
        var response = await connection.CallAsync<FetchResponse>(fetch, ct);
        var fetched = response.Topics.SelectMany(t => t.Partitions).FirstOrDefault();
        return fetched is { Error: KafkaError.None, Records.IsEmpty: false }
            ? new(Read, Verdict.Ok, $"{secondary.Id} served offset {offset} of {topic}-{index}")
            : Failure($"{topic}-{index}", fetched?.Error ?? response.Error);

        async Task<Dictionary<(string Topic, int Index), ListedOffset>> OffsetsAsync(long time)
        {
            var topics = partitions.GroupBy(p => p.Topic, StringComparer.Ordinal)
                .Select(t => new ListOffsetsTopic(t.Key, [.. t.Select(p => new ListOffsetsPartition(p.Index, -1, time))]));
            var request = new ListOffsetsRequest(ListOffsetsRequest.DebuggingReplicaId, IsolationLevel: 0, [.. topics]);
            var listed = await connection.CallAsync<ListOffsetsResponse>(request, ct);
            return listed.Topics.SelectMany(t => t.Partitions.Select(p => ((t.Name, p.Index), p))).ToDictionary();
        }

        Finding Failure(string partition, KafkaError error) => new(Read, Verdict.Wrong, error switch
        {
            KafkaError.NotLeaderOrFollower => $"{secondary.Id} sends readers of {partition} to the primary.",
            KafkaError.None => $"{secondary.Id} returned no record of {partition} within {FetchWaitMs / 1_000} s.",
            _ => $"{secondary.Id} failed to serve {partition}: {error}.",
        }, secondary.SeeStatus);
    }
}
