using System.Reflection;
using Mono.Cecil;

namespace Baton.Node.Tests.Layers;

/// <summary>The references among the outermost types of one assembly that are in or below one namespace.</summary>
internal sealed class TypeGraph
{
    private readonly HashSet<Reference> _references = [];
    private readonly HashSet<(Symbol Caller, string Type, string Method)> _calls = [];

    public TypeGraph(Assembly assembly, string rootNamespace)
    {
        // Cecil needs an enum's assembly to decode an attribute argument of that type.
        using var resolver = new DefaultAssemblyResolver();
        resolver.AddSearchDirectory(AppContext.BaseDirectory);
        using var module = ModuleDefinition.ReadModule(assembly.Location, new ReaderParameters { AssemblyResolver = resolver });

        var symbols = SymbolsOf(module, rootNamespace);
        foreach (var (type, from) in symbols)
        {
            var mentions = new TypeMentions((TypeDefinition)type);
            foreach (var mentioned in mentions.Types)
            {
                if (symbols.TryGetValue(Outermost(mentioned), out var to) && to != from)
                {
                    _references.Add(new Reference(from, to));
                }
            }

            foreach (var method in mentions.Methods)
            {
                _calls.Add((from, method.DeclaringType.GetElementType().FullName, method.Name));
            }
        }
    }

    public IReadOnlyCollection<Reference> References => _references;

    /// <summary>
    /// The types that call any overload of a method, or make a delegate of it, as sorted <c>Folder.Type</c>. A call through an interface
    /// is a call of the interface's method.
    /// </summary>
    public string[] CallersOf(Type declaringType, string method)
    {
        var type = declaringType.FullName!.Replace('+', '/');
        return [.. _calls.Where(c => c.Type == type && c.Method == method).Select(c => c.Caller.ToString()).Order(StringComparer.Ordinal)];
    }

    private static Dictionary<TypeReference, Symbol> SymbolsOf(ModuleDefinition module, string rootNamespace)
    {
        var symbols = new Dictionary<TypeReference, Symbol>();
        foreach (var type in module.Types)
        {
            // Top-level statements have no namespace. All else outside the root namespace is written by the compiler or a generator.
            var name = type.FullName == "Program" ? rootNamespace : type.Namespace;
            if (Symbol.FolderOf(name, rootNamespace) is { } folder)
            {
                symbols.Add(type, new Symbol(folder, type.Name));
            }
        }

        return symbols;
    }

    private static TypeReference Outermost(TypeReference type) => type.IsNested ? Outermost(type.DeclaringType) : type;
}
