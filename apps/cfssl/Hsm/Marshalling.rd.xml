<!-- Pkcs11Interop passes these to Marshal.SizeOf(Type) and Marshal.PtrToStructure(IntPtr, Type), where the machine-code compiler cannot see them.
     "80" is the layout of 64-bit Linux and macOS. -->
<Directives xmlns="http://schemas.microsoft.com/netfx/2013/01/metadata">
  <Application>
    <Assembly Name="Pkcs11Interop">
      <Type Name="Net.Pkcs11Interop.LowLevelAPI80.CK_FUNCTION_LIST" Dynamic="Required All" MarshalStructure="Required All" />
      <Type Name="Net.Pkcs11Interop.LowLevelAPI80.CK_ATTRIBUTE" Dynamic="Required All" MarshalStructure="Required All" />
    </Assembly>
    <Assembly Name="System.Private.CoreLib">
      <Type Name="System.Byte" MarshalStructure="Required All" />
      <Type Name="System.UInt32" MarshalStructure="Required All" />
      <Type Name="System.UInt64" MarshalStructure="Required All" />
    </Assembly>
  </Application>
</Directives>
