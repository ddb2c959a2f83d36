using System.Text.Json.Nodes;
using YamlDotNet.Core;
using YamlDotNet.Core.Events;
using YamlDotNet.Serialization;

namespace Baton.Functions.Tests.Deployment;

/// <summary><c>azure.yaml</c>, read by azd's rules. Their sources are in Azure/azure-dev, under <c>cli/azd/pkg/project</c>.</summary>
internal sealed class AzdProject(string yaml, string folder = "")
{
    private readonly JsonNode _root = Documents(yaml).Single();

    /// <summary>That of this repository.</summary>
    public static AzdProject Current { get; } = In("");

    /// <summary>The folder of the file.</summary>
    public string Root => Path.TrimEndingDirectorySeparator(Path.GetFullPath(Path.Combine(CompiledInfra.Repository, folder)));

    /// <summary>Every hook, with its service if it has one.</summary>
    public IEnumerable<(string? Service, string Name)> Hooks =>
        from owner in (_root["services"]?.AsObject() ?? []).Select(s => (Name: (string?)s.Key, Node: s.Value!))
            .Append((Name: null, Node: _root))
        from hook in owner.Node["hooks"]?.AsObject() ?? []
        select (owner.Name, hook.Key);

    /// <summary>The services by name.</summary>
    public JsonObject Services => _root["services"]!.AsObject();

    /// <summary>The variables that azd sets to the images that it has built.</summary>
    public IEnumerable<string> ImageVariables =>
        Services.Where(s => GetsImage(s.Value!)).Select(s => $"SERVICE_{s.Key.Replace('-', '_').ToUpperInvariant()}_IMAGE_NAME");

    /// <summary>The project in a folder of this repository.</summary>
    public static AzdProject In(string folder) =>
        new(File.ReadAllText(Path.Combine(CompiledInfra.Repository, folder, "azure.yaml")), folder);

    /// <summary>The documents of a YAML file. Every scalar is a string.</summary>
    public static List<JsonNode> Documents(string yaml)
    {
        var (read, write) = (new DeserializerBuilder().Build(), new SerializerBuilder().JsonCompatible().Build());
        var parser = new Parser(new StringReader(yaml));
        parser.Consume<StreamStart>();
        var documents = new List<JsonNode>();
        while (parser.Accept<DocumentStart>(out _))
        {
            documents.Add(JsonNode.Parse(write.Serialize(read.Deserialize(parser)!))!);
        }

        return documents;
    }

    /// <summary>Whether the registry builds the service's image, and not the machine that runs azd.</summary>
    public static bool IsBuiltRemotely(JsonNode service) => (string?)service["docker"]?["remoteBuild"] == "true";

    /// <summary>The service's Dockerfile, or null if it is not there.</summary>
    public static string? Dockerfile(JsonNode service) =>
        Path.Combine(Folder(service), (string?)service["docker"]?["path"] ?? "Dockerfile") is var file && File.Exists(file) ? file : null;

    /// <summary>The folder that the service's Dockerfile can copy from.</summary>
    public static string Context(JsonNode service) => Path.GetFullPath((string?)service["docker"]?["context"] ?? ".", Folder(service));

    /// <summary>The C# file of a service's hook or else of the project's, by the rules of azd's <c>pkg/ext/models.go</c>.</summary>
    public string EntryPoint(string? service, string name)
    {
        var hook = (service is null ? _root : Services[service]!)["hooks"]![name]!;
        var file = Path.GetFullPath((string)hook["run"]!, service is null ? Root : Folder(Services[service]!));

        Every.Item(["continueOnError", "shell", "dir"], key => Assert.Null(hook[key]));
        Assert.StartsWith(Root + Path.DirectorySeparatorChar, file, StringComparison.Ordinal);
        Assert.EndsWith(".cs", file, StringComparison.Ordinal);

        // azd would run such a project instead of the file.
        for (var above = Path.GetDirectoryName(file)!; above.Length >= Root.Length; above = Path.GetDirectoryName(above) ?? "")
        {
            Assert.Empty(Directory.GetFiles(above, "*.*proj"));
        }

        return file;
    }

    private static string Folder(JsonNode service) => Path.GetFullPath((string)service["project"]!, CompiledInfra.Repository);

    // container_helper.go: a .NET project without a Dockerfile has an empty package, and the SDK builds its image when it is published.
    // service_target_aks.go publishes nothing for an empty package unless the build is remote, and that needs a Dockerfile too.
    private static bool GetsImage(JsonNode service) => (string?)service["host"] switch
    {
        "aks" => Dockerfile(service) is not null,
        "containerapp" => Dockerfile(service) is not null || ((string?)service["language"] == "csharp" && !IsBuiltRemotely(service)),
        _ => false,
    };
}
