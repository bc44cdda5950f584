namespace Packaging;

/// <summary>The test classes that use one build of the <see cref="Packages"/>.</summary>
[CollectionDefinition(nameof(SharedPackages))]
public sealed class SharedPackages : ICollectionFixture<Packages>;
