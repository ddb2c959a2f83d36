using System.Globalization;
using System.Net;
using System.Text;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Scenarios;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;

namespace Baton.Cluster.Tests.Log.Search;

/// <summary>Whose responses a <see cref="StandInRegistry"/> imitates.</summary>
public enum RegistryKind
{
    Confluent,

    /// <summary>It does not name the subject beside a schema.</summary>
    OlderConfluent,
    Karapace,
    Apicurio,
}

/// <summary>Version 1 of a subject. Single quotes in the schema stand for double ones.</summary>
internal sealed record Registration(int Id, string Subject, string Schema, string? Type = null, params string[] References)
{
    public bool IsDeleted { get; init; }

    public bool IsEncrypted { get; init; }

    /// <summary>What the registry serializes the schema to.</summary>
    public byte[] Descriptor { get; init; } = [];
}

/// <summary>A registry that responds as the sources of the real ones do.</summary>
internal sealed class StandInRegistry(RegistryKind kind, params Registration[] schemas)
{
    private bool HasContexts => kind is RegistryKind.Confluent or RegistryKind.OlderConfluent;

    /// <summary>Runs a cluster beside the host <c>localhost</c>.</summary>
    public static Task RunAsync(string[] settings, RequestDelegate respond, Func<KafkaScenario, Task> test) => KafkaScenario.RunAsync(
        settings,
        async s =>
        {
            var host = new Server(s.Cluster, s.Cluster.A, "localhost", server =>
            {
                var builder = WebApplication.CreateSlimBuilder(["hostBuilder:reloadConfigOnChange=false"]);
                builder.WebHost.ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0));
                server.Configure(builder);
                var app = builder.Build();
                app.Run(respond);
                return app;
            });
            host.Start();
            await host.UntilStartedAsync();
            await test(s);
        });

    public Task RespondAsync(HttpContext http)
    {
        var (path, query) = (http.Request.Path.Value!.Split('/')[1..], http.Request.Query);
        var context = path is ["contexts", var name, _, ..] ? $":{name}:" : "";
        path = context.Length > 0 ? path[2..] : path;
        var (subject, serialized, deleted) = (context + query["subject"], query["format"] == "serialized", query["deleted"] == "true");
        var result = path switch
        {
            ["contexts"] when HasContexts => Results.Json(
                schemas.Select(schema => ContextOf(schema.Subject).Trim(':')).Prepend(".").Where(found => found.Length > 0).ToHashSet(
                    StringComparer.Ordinal)),
            ["schemas", "ids", var id] when Find(id, subject) is { } found =>
                serialized && kind == RegistryKind.Karapace && found.References.Length > 0
                    ? Results.StatusCode(500)
                    : DocumentOf(found, serialized, kind == RegistryKind.Confluent),
            ["schemas", "ids", var id, "versions"] when Find(id, subject) is { } found =>
                Results.Json(new[] { new { found.Subject, Version = 1 } }),
            ["subjects", var of, "versions", "1"] when Find(context + Uri.UnescapeDataString(of), deleted) is { } found =>
                DocumentOf(found, serialized && kind != RegistryKind.Karapace, namesSubject: true),
            _ => Results.NotFound(),
        };
        return result.ExecuteAsync(http);
    }

    private static string ContextOf(string subject) => subject.StartsWith(':') ? subject[..(subject.IndexOf(':', 1) + 1)] : "";

    private static Registration? FindSubject(IEnumerable<Registration> among, string subject) =>
        among.FirstOrDefault(schema => schema.Subject == subject)
        ?? among.FirstOrDefault(schema => schema.Subject[ContextOf(schema.Subject).Length..] == subject);

    private Registration? Find(string subject, bool deleted) => FindSubject(schemas.Where(schema => deleted || !schema.IsDeleted), subject);

    private Registration? Find(string id, string subject)
    {
        var withId = schemas.Where(schema => schema.Id == int.Parse(id, CultureInfo.InvariantCulture)).ToList();
        var context = ContextOf(subject);
        var mayBeAnySubject = context.Length == 0 || context == subject;
        return FindSubject(withId, subject) ?? withId.Find(schema => mayBeAnySubject && ContextOf(schema.Subject) == context);
    }

    private IResult DocumentOf(Registration found, bool serialized, bool namesSubject) => Results.Json(new
    {
        Subject = namesSubject ? found.Subject : null,
        Schema = !serialized ? found.Schema.Replace('\'', '"')
            : kind == RegistryKind.Apicurio ? Encoding.UTF8.GetString(found.Descriptor)
            : Convert.ToBase64String(found.Descriptor),
        SchemaType = found.Type,
        References = found.References.Select(subject => new { Name = subject, Subject = subject, Version = 1 }),
        RuleSet = found.IsEncrypted ? new { EncodingRules = new[] { new { Type = "ENCRYPT_PAYLOAD" } } } : null,
    });
}
