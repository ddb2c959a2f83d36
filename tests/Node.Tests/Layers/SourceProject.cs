using System.Collections.Concurrent;
using System.Reflection;

namespace Baton.Node.Tests.Layers;

/// <summary>A project under src, read from its source files and from its assembly beside the tests.</summary>
internal sealed class SourceProject
{
    private static readonly ConcurrentDictionary<string, Lazy<SourceProject>> Projects = new(StringComparer.Ordinal);

    private SourceProject(string name)
    {
        RootNamespace = $"Baton.{name}";
        Files = ReadFiles(Path.Combine(Repository, "src", name));
        Folders = [.. Files.Select(file => file.Symbol.Folder).Distinct()];
        Types = new TypeGraph(Assembly.Load(RootNamespace), RootNamespace);
        Graph = new FolderGraph(Types.References.Concat(UncompiledImports()));
    }

    public static string Repository { get; } = FindRepository();

    public string RootNamespace { get; }

    public SourceFile[] Files { get; }

    public string[] Folders { get; }

    public TypeGraph Types { get; }

    public FolderGraph Graph { get; }

    public static SourceProject Named(string name) => Projects.GetOrAdd(name, n => new Lazy<SourceProject>(() => new(n))).Value;

    private static string FindRepository()
    {
        var folder = new DirectoryInfo(AppContext.BaseDirectory);
        while (!File.Exists(Path.Combine(folder.FullName, "Functions.sln")))
        {
            folder = folder.Parent ?? throw new DirectoryNotFoundException($"No repository contains {AppContext.BaseDirectory}.");
        }

        return folder.FullName;
    }

    private static SourceFile[] ReadFiles(string project) =>
    [
        .. Directory.EnumerateFiles(project, "*.cs", SearchOption.AllDirectories)
            .Select(path => Path.GetRelativePath(project, path))
            .Where(path => path.Split(Path.DirectorySeparatorChar)[0] is not ("bin" or "obj"))
            .Select(path => SourceFile.Parse(path, File.ReadAllText(Path.Combine(project, path)))),
    ];

    /// <summary>Leaves out an import that the file's own type explains, so that a failure does not list it twice.</summary>
    private IEnumerable<Reference> UncompiledImports()
    {
        var compiled = Types.References.Select(r => (r.From, r.To.Folder)).ToHashSet();
        return Files.SelectMany(file => file.Imports(RootNamespace, Folders))
            .Where(r => !compiled.Contains((r.From with { Name = r.From.Name.Split('.')[0] }, r.To.Folder)))
            .Distinct();
    }
}
